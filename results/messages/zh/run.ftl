### Progress and warnings of a run.
