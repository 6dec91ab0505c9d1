### Fault injections.
