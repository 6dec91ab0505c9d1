use history::verdict::{Verdict, ViolationKind};
use proptest::prelude::{any, proptest};
use proptest::sample::Index;
use results::run::{RunResult, sample};
use text::lang::Lang;

use super::*;
use crate::model::{Report, View};

fn render(name: &str, run: &RunResult) -> String {
    render_as(name, run, View { lang: Lang::En, details: true })
}

pub(crate) fn render_as(name: &str, run: &RunResult, view: View) -> String {
    let entry = REPORTERS.iter().find(|entry| entry.name == name).unwrap();
    let mut out = Vec::new();
    entry.reporter.render_report(&Report::new(run, view), &mut out).unwrap();
    String::from_utf8(out).unwrap()
}

#[test]
fn names_are_unique() {
    let mut names: Vec<&str> = REPORTERS.iter().map(|entry| entry.name).collect();
    names.sort_unstable();
    names.dedup();
    assert_eq!(names.len(), REPORTERS.len());
}

#[test]
fn text_of_the_sample() {
    insta::assert_snapshot!(render("text", &sample::run()));
}

#[test]
fn markdown_of_the_sample() {
    insta::assert_snapshot!(render("markdown", &sample::run()));
}

#[test]
fn csv_of_the_sample() {
    insta::assert_snapshot!(render("csv", &sample::run()));
}

#[test]
fn json_of_the_sample() {
    let json = render("json", &sample::run());
    assert_eq!(results::run::file::parse(json.as_bytes()).unwrap(), sample::run());
    insta::assert_snapshot!(json);
}

#[test]
fn junit_of_the_sample() {
    insta::assert_snapshot!(render("junit", &sample::run()));
}

#[test]
fn openmetrics_of_the_sample() {
    insta::assert_snapshot!(render("openmetrics", &sample::run()));
}

#[test]
fn junit_status_matches_the_run() {
    let mut run = sample::run();
    (run.partial, run.controls, run.gates) = (false, Vec::new(), Vec::new());
    assert!(
        render("junit", &run).contains("tests=\"1\" skipped=\"0\" failures=\"0\" errors=\"0\"")
    );
    run.trusted = false;
    assert!(
        render("junit", &run).contains("tests=\"1\" skipped=\"0\" failures=\"0\" errors=\"1\"")
    );
    // A failed gate still fails if it has no details.
    run.gates = sample::run().gates;
    run.gates[0].details.clear();
    assert!(render("junit", &run).contains("failures=\"1\" errors=\"2\""));
}

#[test]
fn hostile_names_are_no_markup_in_junit_or_html_and_no_samples_in_openmetrics() {
    let count = |format, text: &str, c: char| render(format, &hostile(text)).matches(c).count();
    for text in HOSTILE {
        // The number of words decides which statements fit into the answer.
        let harmless: String =
            text.chars().map(|sign| if sign.is_whitespace() { ' ' } else { 'x' }).collect();
        for (format, c) in [("junit", '\n'), ("junit", '<'), ("html", '<'), ("openmetrics", '\n')] {
            assert_eq!(count(format, text, c), count(format, &harmless, c), "{format} of {text:?}");
        }
    }
}

#[test]
fn chinese_summary_of_the_sample() {
    insta::assert_snapshot!(render_as(
        "text",
        &sample::run(),
        View { lang: Lang::Zh, details: false }
    ));
}

#[test]
fn the_page_of_a_hundred_cells_is_at_most_three_mebibytes() {
    let mut run = sample::run();
    let mut cell = run.cells[1].clone();
    cell.activity = Some(results::run::Activity {
        step_us: 5e5,
        served: vec![123_456; 120],
        ..results::run::Activity::default()
    });
    run.cells = (0..100)
        .map(|number| {
            cell.head.swept = Some(format!("workers-{number}"));
            cell.clone()
        })
        .collect();
    let page = render("html", &run);
    assert!(page.contains("id=\"group-99\"") && page.len() < 3 << 20, "{} bytes", page.len());
}

#[test]
fn cells_with_the_same_name_show_their_options() {
    let mut run = sample::run();
    run.cells.truncate(2);
    run.gates.clear();
    for (cell, id) in run.cells.iter_mut().zip(["x+lease-1s.seckill+a-1", "x+lease-2s.seckill+a-2"])
    {
        cell.head.strategy = "x".to_owned();
        cell.head.id = format!("{id}.closed.naive.none.none");
    }
    let text = render_as("text", &run, View::default());
    assert_eq!(text.lines().filter(|line| line.starts_with("x+lease-")).count(), 2, "{text}");
    assert_eq!(text.matches("── seckill+a-").count(), 2, "{text}");
}

#[test]
fn violated_cell_without_a_gate_is_reported() {
    let line = "no gate covers 1 violated cell";
    let mut run = sample::run();
    assert!(!render("text", &run).contains(line));
    run.gates[0].cells.clear();
    assert!(render("text", &run).contains(line));
    run.gates.clear();
    assert!(
        !render("text", &run).contains(line),
        "there is nothing that could be taken for an acquittal"
    );
}

#[test]
fn commands_use_the_current_run_directory() {
    let run = RunResult { folder: Some("there/it is".to_owned()), ..sample::run() };
    for (name, commands) in [("text", 2), ("markdown", 2), ("junit", 1)] {
        let shown = render(name, &run);
        assert_eq!(
            shown.replace("&apos;", "'").matches("lockbench history 'there/it is' ").count(),
            commands,
            "{shown}"
        );
        assert!(!shown.contains(&format!("lockbench history {}", run.run)), "{shown}");
    }
}

#[test]
fn an_untrusted_run_says_so_first() {
    let mut run = sample::run();
    run.trusted = false;
    assert_eq!(run.distrust(), Some("some controls have no verdict"));
    run.controls[1].verdict = Some(Verdict::Violated);
    for name in ["text", "markdown"] {
        let head: String = render(name, &run).lines().take(4).collect();
        assert!(head.contains("UNTRUSTED") && head.contains("an unexpected verdict"), "{head}");
    }
    run.controls.clear();
    assert_eq!(run.distrust(), Some("its histories do not match what its agents did"));
}

pub(crate) const HOSTILE: &[&str] = &[
    "\u{1b}[2J\u{1b}]0;owned\u{7}",
    "a\rb\nc\td",
    "\u{9b}31mred",
    "left\u{202e}right\u{2066}x",
    "zero\u{200b}width\u{feff}",
    "line\u{2028}par\u{2029}",
    "<img src=x onerror=alert(1)></script><!--",
    "`code` | cell | [link](javascript:alert(1)) ![i](http://x) **b** @everyone",
    "=1+1",
    "+SUM(A1)",
    "-2+3",
    "@cmd",
    "\t=1",
    "\"quoted\",'field'",
];

/// A run whose every name and message is `text`.
fn hostile(text: &str) -> RunResult {
    let mut run = sample::run();
    let all = |field: &mut String| text.clone_into(field);
    all(&mut run.run);
    run.warnings = vec![text.to_owned().into()];
    run.scenario = serde_json::from_value(serde_json::json!({ "name": text })).unwrap();
    run.environment.facts =
        serde_json::json!({ "cpu_model": text, "servers": { text: { "version": text } } });

    for cell in &mut run.cells {
        let head = &mut cell.head;
        for field in [
            &mut head.id,
            &mut head.strategy,
            &mut head.workload,
            &mut head.load,
            &mut head.caller,
            &mut head.guard,
            &mut head.fault,
        ] {
            all(field);
        }
        head.reason = head.reason.as_ref().map(|_| text.into());
        cell.notes = vec![text.to_owned().into()];
        if let Some(Some(finding)) = cell.violations.get_mut(&ViolationKind::MutualExclusion) {
            finding.examples = vec![text.to_owned().into()];
            finding.reason = Some(text.to_owned().into());
        }
    }

    for control in &mut run.controls {
        all(&mut control.workload);
        all(&mut control.control);
        control.reason = Some(text.to_owned().into());
    }
    for gate in &mut run.gates {
        all(&mut gate.rule);
        for detail in &mut gate.details {
            all(&mut detail.cell);
            detail.measured = text.into();
        }
    }
    run
}

#[test]
fn hostile_names_are_harmless_everywhere() {
    for text in HOSTILE {
        let run = hostile(text);
        for entry in REPORTERS {
            let shown = render(entry.name, &run);
            for c in shown.chars() {
                let bad = c != '\n' && c.is_control()
                    || matches!(c, '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}')
                    || matches!(c, '\u{2060}'..='\u{206f}' | '\u{feff}');
                assert!(!bad, "{} shows {c:?} of {text:?}", entry.name);
            }
        }
        let lines = |run| render("text", run).lines().count();
        assert!(lines(&run) < lines(&sample::run()) + 80, "{text:?} adds lines");
    }
}

#[test]
fn hostile_names_are_no_markup_in_markdown() {
    for text in HOSTILE {
        let shown = render("markdown", &hostile(text));
        let tag = |(place, _): (usize, &str)| {
            shown[place + 1..].starts_with(|c: char| c.is_alphabetic() || "/!?".contains(c))
        };
        assert!(!shown.match_indices('<').any(tag), "{shown}");
        for raw in ["](javascript", "`code`", "| cell |", "**b**", "http://x"] {
            assert!(!shown.contains(raw), "{raw} of {text:?}");
        }
    }
}

#[test]
fn hostile_names_are_no_markup_inside_a_page_around_the_json() {
    let run = hostile("</script><!--&");
    let shown = render("json", &run);
    assert!(!shown.contains(['<', '>', '&']));
    assert_eq!(results::run::file::parse(shown.as_bytes()).unwrap(), run);
}

#[test]
fn hostile_names_are_no_formulas_in_csv() {
    for text in ["=1+1", "+SUM(A1)", "-2+3", "@cmd", " =x"] {
        let shown = render("csv", &hostile(text));
        let mut reader = ::csv::Reader::from_reader(shown.as_bytes());
        for record in reader.records() {
            for value in &record.unwrap() {
                let formula = value.trim_start().starts_with(['=', '+', '-', '@']);
                assert!(!formula, "{value:?}");
            }
        }
    }
}

#[test]
fn extreme_values_render_without_panic() {
    let mut run = sample::run();
    for (place, value) in
        [f64::NAN, f64::INFINITY, -1e300, 1e300, f64::MIN_POSITIVE].into_iter().enumerate()
    {
        let cell = &mut run.cells[place % 5];
        if let Some(spread) = &mut cell.throughput {
            spread.median = value;
            spread.max = value;
        }
        cell.goodput = Some(value);
        if let Some(latency) = &mut cell.response_us {
            latency.granted.as_mut().unwrap().p50 = Some(value);
        }
        for finding in cell.violations.values_mut().flatten() {
            finding.count = u64::MAX;
            finding.within_lease = u64::MAX;
            finding.past_lease = u64::MAX;
            finding.exposures = u64::MAX;
        }
    }
    for entry in REPORTERS {
        render(entry.name, &run);
    }
}

proptest! {
    #[test]
    fn corrupted_results_do_not_panic(at in any::<Index>(), byte in any::<u8>()) {
        let mut json = serde_json::to_vec(&results::run::sample::run()).unwrap();
        let at = at.index(json.len());
        json[at] = byte;
        if let Ok(run) = results::run::file::parse(&json) {
            for entry in crate::reporters::REPORTERS {
                entry.reporter.render(&run, &mut Vec::new()).unwrap();
            }
        }
    }
}
