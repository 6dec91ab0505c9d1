//! `lockbench trend`: one metric over a series of runs.

use history::paging::parallel;
use results::comparison::trend::{Trend, VALUES_MIN, picture, story, trend};
use results::gate::{is_metric, metric_names};
use system::exit::Exit;
use system::language::lang;
use system::terminal::{print, warn};
use text::message::text;
use text::nearest::nearest;
use trials::store::saved_run::SavedRun;

use crate::cli::arguments::{TrendArgs, TrendFormat};
use crate::cli::usage::Misuse;

/// Prints the trend. Only `--max-loss` lets it decide the exit code.
pub(crate) fn run(args: &TrendArgs) -> anyhow::Result<Exit> {
    // Validate the name before reading the runs, of which there may be hundreds.
    if !is_metric(&args.metric) {
        return Err(unknown(&args.metric).into());
    }

    let runs: anyhow::Result<Vec<_>> =
        parallel::map(args.runs.iter(), |path| SavedRun::open(path)?.result())
            .into_iter()
            .collect();
    let trend = trend(&args.metric, &runs?).ok_or_else(|| unknown(&args.metric))?;

    let why = args.max_loss.and_then(|allowed| failure(&trend, allowed));
    let shown = match args.format {
        TrendFormat::Text => {
            let result = |allowed| story::result(&trend, allowed, why.as_deref(), lang()) + "\n\n";
            args.max_loss.map_or_default(result) + &story::text(&trend, lang())
        }
        TrendFormat::Svg => picture::svg(&trend, lang()),
        TrendFormat::Json => text::escape::json(&serde_json::to_string_pretty(&trend)?) + "\n",
    };
    print(&shown)?;

    let Some(why) = why else { return Ok(Exit::Pass) };
    if !matches!(args.format, TrendFormat::Text) {
        warn(&why);
    }
    Ok(Exit::Gate)
}

/// Why `trend` fails a job that allows a loss of `count_allowed` percent, if it does.
fn failure(trend: &Trend, count_allowed: f64) -> Option<String> {
    let metric = &trend.metric;
    if !trend.has_enough_values() {
        return Some(text!("trend-few-values", metric, count = VALUES_MIN));
    }
    let (cell, loss) = trend.largest_loss().filter(|(_, loss)| loss * 100.0 > count_allowed)?;
    Some(text!("trend-loss", metric, cell, count = (loss * 1e3).round() / 10.0, count_allowed))
}

fn unknown(name: &str) -> Misuse {
    let names = metric_names();
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    let hint = nearest(name, &names).map(|near| format!("did you mean `{near}`? "));
    let hint = hint.unwrap_or_default();
    Misuse(format!("unknown metric `{name}`; {hint}see `lockbench list gates`"))
}
