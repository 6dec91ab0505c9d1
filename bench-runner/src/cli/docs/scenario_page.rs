//! The reference page of the scenario file.

use itertools::Itertools as _;
use text::push;

use crate::cli::arguments::Kind;
use crate::cli::docs::glossary::of;
use crate::cli::docs::markdown::{GENERATED_NOTICE, cell};
use crate::scenario::syntax::reference::{Form, Key, keys};

const INTRODUCTION: &str = "\
A scenario is one YAML file. Only `name`, `strategies` and `workloads` are required.

```yaml
name: one lock per order
strategies: [redis-lua, redisson-lock]
workloads:
  - lock-only: { keys: 100, pick: zipf, hold: 1ms }
load:
  - constant: { rate: 800/s, arrivals: poisson }
lock: { lease: 2s, acquire-timeout: 500ms }
gates:
  - violations == 0
  - response.p99 < 50ms
```

`lockbench init` creates a commented example, `lockbench plan FILE` previews the run, and \
`lockbench schema` prints a JSON Schema for editors.

Values need a unit: `250ms`, `1m 30s`, `800/s`. A duration marked *multiple* may also be \
`1.5x lease` or `2x work`; if the [work varies](measurement.md#work-under-the-lock), `work` is its \
`max`, or else its upper percentile.
Names, numbers and units have [other accepted spellings](commands.md#accepted-spellings). \
All validation errors are reported together, with file, line and column, before the run starts.";

/// A section that describes some top-level keys, and those below them, after an example.
struct Section {
    heading: &'static str,
    keys: &'static [&'static str],
    example: &'static str,
}

const SECTIONS: [Section; 2] = [
    Section {
        heading: "Variants and sweeps",
        keys: &["variants", "sweep"],
        example: "\
variants:
  now: {}
  try-once: { lock: { acquire-timeout: 0ms } }
sweep:
  clients.workers: [1, 4, 16]
  lock.lease: [1s, 2s]",
    },
    Section {
        heading: "Backends",
        keys: &["backends"],
        example: "\
backends:
  redis: redis://127.0.0.1:6379
  redis-quorum: { managed: { nodes: 3 } }
  mysql:
    address: mysql://db.example:3306/shop
    username: lockbench
    password: ${DB_PASSWORD}
    ceiling: { operations: 5000/s, connections: 50 }",
    },
];

const LOADS: &str = "\
load:
  - closed: { think: 5ms, spread: exponential }     # spread: none, jitter or exponential
  - constant: { rate: 800/s, arrivals: poisson }    # ramp, spike and steps take arrivals too
  - ramp: { from: 100/s, to: 2000/s }
  - spike: { base: 100/s, times: 100x, at: 0s, for: 2s }    # or peak: 10000/s
  - steps: { rates: [500/s, 1000/s], each: 2s }
  - replay: { file: orders.csv, time: created_at, key: sku, hardest: 60s, scale: 3x }
  - crowd: { users: 50000, within: 2s }";

impl Section {
    fn has(&self, key: &Key) -> bool {
        key.path.split('.').next().is_some_and(|top| self.keys.contains(&top))
    }
}

pub(super) fn text() -> String {
    let mut text = format!("# The scenario file\n\n{GENERATED_NOTICE}\n\n{INTRODUCTION}\n");
    text.push_str("\n## Keys\n\n| key | type | default | meaning |\n|---|---|---|---|\n");
    for key in keys().filter(|key| !SECTIONS.iter().any(|section| section.has(key))) {
        let default = match key.default {
            "" if key.form == Form::Block => "",
            "" => "*required*",
            default => default,
        };
        let cells = [&key.form.words(), default, key.meaning].map(cell).join(" | ");
        push(&mut text, format_args!("| `{}` | {cells} |\n", key.path));
    }

    for section in &SECTIONS {
        let Section { heading, example, .. } = section;
        push(&mut text, format_args!("\n## {heading}\n\n```yaml\n{example}\n```\n\n"));
        for key in keys().filter(|key| section.has(key)) {
            push(&mut text, format_args!("- `{}`: {}.\n", key.path, key.meaning));
        }
    }

    push(&mut text, format_args!("\n## Loads\n\n```yaml\n{LOADS}\n```\n\n{}", list(Kind::Loads)));
    for (heading, kind) in
        [("Callers", Kind::Callers), ("Guards", Kind::Guards), ("Gate metrics", Kind::Gates)]
    {
        push(&mut text, format_args!("\n## {heading}\n\n{}", list(kind)));
    }
    text + CELLS
}

fn list(kind: Kind) -> String {
    let mut text = String::new();
    for word in of(kind) {
        push(&mut text, format_args!("- `{}`: {}\n", word.name, word.summary));
        if !word.text.is_empty() {
            push(&mut text, format_args!("  {}\n", word.text.split_whitespace().join(" ")));
        }
    }
    text
}

const CELLS: &str = "
## Cells

A cell is one combination of the axes `strategies`, `workloads`, `load`, `callers`, `guards`, `faults`, `variants` and each path under `sweep`. Its id lists the values:
`redis-lua.seckill.closed.naive.none.none`. If a name appears more than once in an axis, the differing options are appended: `redis-lua+lease-15ms`.
The variant and swept values come last: `redis-lua.lock-only.closed.naive.none.none.now.workers-16`. Sweeping an option of one strategy,
workload or load adds cells for that entry only.
Inapplicable cells are listed with a reason and skipped: fencing with a lock that has no tokens, `atomic` under a lock, or `no-lock` without a guard
(already covered by `control-none`). A value with no applicable cell is a validation error.

With the guard `none`, every kind of violation counts. With any other guard, overlaps are reported but data anomalies decide the verdict. Leaks, starvation and lost
wake-ups count only if the strategy claims to prevent them.
";
