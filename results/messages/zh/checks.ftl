### Violations, and the reasons for verdicts.
