### Traces and timelines of violations.
