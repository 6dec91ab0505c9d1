### Gate results and comparisons.
