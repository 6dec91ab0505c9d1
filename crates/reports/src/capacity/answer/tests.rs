use history::arrivals::profile::{Check, Doubt, Misreading};
use history::arrivals::traffic::{Crowd, Traffic};
use results::capacity::sample::{cell, log, sale, search, settings};
use results::run::GateOutcome;
use results::run::capacity::{Bottleneck, SamplingError, SaturatedLoad};
use results::run::scenario::search::{Searched, Settings};
use text::lang::Lang;

use crate::capacity::answer::Answer;
use crate::capacity::onset;

/// What the report says about a lock that takes a mean rate of `limit`.
fn said(searched: &Searched, limit: f64, max_rate: f64) -> String {
    let found = search(&cell(&sale(), searched), limit, max_rate);
    let answer = Answer::new(&found, searched.clone(), &settings(2e5, None));
    assert!(!answer.sentence("it", Lang::Zh).contains("traffic"));
    format!(
        "{:?} {} {}",
        answer.outcome().unwrap(),
        answer.sentence("it", Lang::En),
        answer.limit(Lang::En)
    )
}

#[test]
fn the_answer_is_worded_above_and_below_the_traffic() {
    let above = said(&log(1.0), 57.0, 1e5);
    assert!(
        above.starts_with("Pass it takes about 1.") && above.contains(" times this traffic (1."),
        "{above}"
    );

    assert!(said(&log(1.0), 12.0, 1e5).starts_with("Fail it takes about 0.3"));
    assert!(said(&log(1.0), 0.0, 1e5).starts_with("Fail it misses the SLO even at 0.0166 times"));
    assert_eq!(
        said(&log(1.0), 1e4, 75.0),
        "Pass it takes at least 2.5 times this traffic, and you need 1x. the rate is limited by \
         the declared ceiling."
    );

    let crowd = Traffic::Crowd(Crowd { users: 50_000, within_ms: 2_000 });
    let crowd = said(&Searched { traffic: Some(crowd), ..Searched::default() }, 1e4, 100.0);
    assert!(crowd.starts_with("NoData it takes at least 0.004 times this crowd"), "{crowd}");
}

#[test]
fn the_scale_of_the_scenario_gets_its_own_answer() {
    for (limit, max_rate, outcome) in
        [(57.0, 1e5, "Fail"), (200.0, 1e5, "Pass"), (200.0, 75.0, "NoData")]
    {
        let said = said(&log(3.0), limit, max_rate);
        assert!(said.starts_with(outcome) && said.contains(" 3x"), "{said}");
    }
}

#[test]
fn a_capacity_is_rounded_outwards_but_never_across_the_target() {
    use GateOutcome::{Fail, NoData, Pass};

    let mut found = search(&cell(&sale(), &Searched::default()), 57.0, 1e5);
    for (low, high, target, range, outcome) in [
        (173.0, 186.0, None, "170–190/s", None),
        (109.0, 115.0, Some(300.0), "109–115/s", Some(Fail)),
        (9.33, 9.84, Some(9.5), "9.3–9.9/s", Some(NoData)),
        (173.0, 186.0, Some(172.0), "172–190/s", Some(Pass)),
        (173.0, 186.0, Some(188.0), "170–188/s", Some(Fail)),
        (5.2, 20.0, None, "5.2–20/s", None),
    ] {
        (found.rate, found.high) = (low, Some(high));
        let answer = Answer::new(&found, Searched::default(), &settings(2e5, target));
        assert_eq!((&*answer.range(), answer.outcome()), (range, outcome));
    }
}

#[test]
fn a_target_below_the_lower_limit_of_a_cache_is_not_confirmed() {
    let found = search(&cell(&sale(), &Searched::default()), 570.0, 1e5);
    let outcome = |target| {
        let answer = Answer::new(&found, Searched::default(), &settings(2e5, Some(target)));
        Answer { lowest_rate: 47.0, ..answer }.outcome()
    };
    assert_eq!([20.0, 200.0].map(outcome), [Some(GateOutcome::NoData), Some(GateOutcome::Pass)]);
}

#[test]
fn a_need_within_the_error_of_the_sample_is_unknown() {
    use GateOutcome::{Fail, NoData, Pass};

    // The log has 30 requests per second for 20 s, and passed at 2x.
    let mut found = search(&cell(&sale(), &log(1.0)), 57.0, 1e5);
    (found.rate, found.high) = (60.0, Some(63.0));
    found.sampling_error = Some(SamplingError { below: 1.5, above: 1.5 });
    for (need, outcome, minutes) in [
        (1.2, Pass, Some(1.0)),
        (1.9, NoData, Some(11.0)),
        (2.05, NoData, None),
        (2.5, NoData, Some(2.0)),
        (3.5, Fail, Some(1.0)),
    ] {
        let searched = Searched { target_scale: Some(need), ..log(1.0) };
        let answer = Answer::new(&found, searched, &settings(2e5, None));
        let deciding = answer.sample().unwrap().deciding_minutes(need);
        assert_eq!((answer.outcome(), deciding), (Some(outcome), minutes), "{need}");
        assert!(answer.sentence("it", Lang::En).contains("about 2 times this traffic (1.3–3.1x)"));
    }
}

#[test]
fn a_search_without_an_slo_gives_two_loads_and_no_verdict() {
    let settings = Settings { is_slo_assumed: true, ..settings(6e4, None) };
    let mut found = search(&cell(&sale(), &log(1.0)), 57.0, 1e5);
    (found.rate, found.high) = (60.0, Some(63.0));
    found.saturation = Some(SaturatedLoad { rate: 131.0, latency_us: Some(2.9e5) });

    let answer = Answer::new(&found, log(3.0), &settings);
    assert_eq!(answer.outcome(), None);
    assert_eq!(
        onset::sentence(&answer, "it", &settings, Lang::En),
        "Requests for it begin to queue at about 2 times this traffic (2–2.1x), where p99 reaches 60ms. \
         By calculation, it saturates at about 4.4x, with at least 290ms."
    );

    found.limited_by = Bottleneck::RetryDelay;
    let answer = Answer::new(&found, log(3.0), &settings);
    assert!(onset::sentence(&answer, "it", &settings, Lang::En).ends_with("their p99 is unknown."));

    found.limited_by = Bottleneck::ServerCpu;
    let answer = Answer::new(&found, log(3.0), &settings);
    assert!(onset::sentence(&answer, "it", &settings, Lang::En).ends_with("is unknown."));
}

#[test]
fn a_capture_in_doubt_has_no_verdict_and_no_range() {
    let mut searched = log(1.0);
    let Some(Traffic::Replay(replay)) = &mut searched.traffic else { unreachable!() };
    let check = Check { calls: 9, unexplained: 0, example: None, replay: None };
    replay.recording.misreading = Some(Box::new(Misreading { doubt: Doubt::Retries, check }));

    for limit in [0.0, 12.0, 57.0] {
        let found = search(&cell(&sale(), &searched), limit, 1e5);
        let answer = Answer::new(&found, searched.clone(), &settings(2e5, None));
        assert_eq!((answer.outcome(), answer.range().as_str()), (Some(GateOutcome::NoData), "–"));
    }
}
