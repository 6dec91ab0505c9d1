### Validation errors in `gates`.

usage-lockbench-list-gates-lists = `lockbench list gates` lists the metrics
usage-share-of-one = a share of 1 is 100%, so this gate allows nearly every result
usage-write-percent = write 1% or 100%
usage-every-cell-has-fault = every cell has a fault, so the default gate matches none of them: { $default_gate }
usage-set-gates-for-these = set gates for these faults, such as gates: [error-share < 5%], or gates: [] to disable them; or add `none` to faults
usage-no-cell-matches-gate = no cell matches the gate `{ $value }`
usage-correct-where-clause-run = correct the `where` clause; run `lockbench plan` without this gate to list the cells
usage-move-gate-to-capacity = move it to a scenario for `lockbench capacity`
usage-move-gate-to-run = move it to a scenario for `lockbench run`
usage-search-cannot-test-gate = `capacity` cannot test the gate `{ $rule }`, because { $why }; move the gate to a scenario for `lockbench run`
usage-search-has-no-base = a search has no base and no audit
usage-search-has-no-faults = a search has only open-loop load without faults
usage-versus-gate-cannot-be = a `versus` gate cannot be combined with `repeat`
usage-use-trials-instead-of = use `trials` instead of `repeat`
usage-cannot-detect-change-in = { $what } cannot detect a change in { $value }
usage-set-trials-or-omit = set trials: { $needed }, or omit it
usage-there-is-no-variant = there is no variant `{ $name }`
usage-there-is-no-variant-besides = there is no variant besides `{ $name }`
usage-add-another-variant-to = add another variant to compare with it
usage-invalid-gate-rule = invalid gate rule
usage-gates-must-be-list = gates must be a list, not { $what }
usage-write-one-rule-per = write one rule per line, each after a dash; [] for none
usage-a-gate = a gate
usage-one-rule = one rule
usage-percentage-such-as-5 = a percentage such as -5%
usage-this-gate-block-has = this gate block has no `versus`
usage-write-versus-variant-name = write versus: {"{"} variant: NAME {"}"} or versus: {"{"} baseline: RUN {"}"} in it
usage-is-not-valid-name = `{ $name }` is not a valid name in a rule
usage-name-without-spaces-and = a name without spaces and without < > = !
usage-versus-has-both-variant = `versus` has both a variant and a baseline
usage-write-one-block-for = write one block for each
usage-versus-needs-variant-or = `versus` needs a variant or a baseline
usage-write-versus-variant-name-or = write versus: {"{"} variant: NAME {"}"} or versus: {"{"} baseline: RUN {"}"}
usage-rule-is-too-long = the rule is too long
usage-at-most-1000-bytes = at most 1000 bytes
usage-see-lockbench-list-gates = see `lockbench list gates`
usage-unknown-metric = unknown metric `{ $word }`
usage-end-of-rule = the end of the rule
usage-expected-comparison-found = expected a comparison, found `{ $what }`
usage-write-one-of = write one of <, <=, ==, >=, >
usage-is-not = `{ $word }` is not { $what }
usage-expected-or-end-of = expected `{ $joint }` or the end of the rule, found `{ $word }`
usage-unknown-field = unknown field `{ $word }`
usage-names-can-only-be = names can only be compared with == or !=
usage-exposures-can-only-be = exposures can only be compared with >=
usage-a-number = a number
usage-percentage-or-fraction = a percentage or fraction
usage-duration-with-unit = a duration with a unit
usage-size-with-unit = a size with a unit
usage-use-value-such-as = use a value such as { $example }
usage-expected-versus-found = expected `versus`, found `{ $word }`
usage-move-condition-to-rule = move the condition to a rule without `versus`
usage-exposures-cannot-be-used = exposures cannot be used in a `versus` rule
usage-cannot-be-compared-with = `{ $name }` cannot be compared with a base
usage-is-not-valid-regression = `{ $word }` is not a valid regression tolerance for { $value }
usage-write-versus-variant-name-or-versus = write versus variant NAME or versus baseline RUN
usage-unknown-base-type = unknown base type `{ $word }`
usage-stop-on = stop-on: { $what }
usage-stop-not-measured = `{ $word }` is not measured while the load runs
usage-stop-expected-above = expected > or >=
usage-stop-example = a rule says when to stop, as in `timeout-share > 20% for 10s`
usage-stop-always-holds = this rule always holds
usage-stop-raise-limit = raise the limit
usage-stop-never-holds = this rule never holds
usage-stop-lower-limit = lower the limit
usage-stop-unexpected-word = `{ $word }` does not belong in this rule
usage-stop-grammar = write METRIC > VALUE for DURATION; a rule applies to every cell
usage-stop-whole-second = a rule is measured over a whole second
usage-stop-write-one-second = write `for 1s` or longer
usage-stop-in-search = `stop-on` would end a capacity search, which overloads on purpose; remove it, and protect a shared server with a `ceiling`
usage-stop-in-audit = `stop-on` does not apply to an audit, whose checks cause timeouts and errors on purpose; remove it
usage-sound-base-does-not-grow = a sound base does not grow, so give growth a limit without `versus`
