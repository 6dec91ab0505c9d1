use history::event::Outcome;
use proptest::prelude::*;

use super::*;
use crate::metrics::latency::{Latencies, LatencyKind};

const RESPONSE: Tag = Tag { kind: LatencyKind::Response, outcome: Some(Outcome::Granted) };

fn logged(latencies: &LatencySet) -> Vec<u8> {
    let mut log = Vec::new();
    write(latencies, 5_000_000_000, 7_500_000_000, &mut log).unwrap();
    log
}

#[test]
fn log_has_the_standard_hdr_histogram_format() {
    let mut latencies = LatencySet::default();
    latencies.record(RESPONSE, 2_000_000);
    let log = String::from_utf8(logged(&latencies)).unwrap();
    let lines: Vec<&str> = log.lines().collect();
    assert_eq!(lines[0], "#[Histogram log format version 1.3]");
    assert!(lines.iter().any(|line| line.starts_with("#[StartTime: 0.000")), "{log}");
    assert!(lines.iter().any(|line| line.starts_with("#[BaseTime: 0.000")), "{log}");
    assert!(lines.contains(
        &"\"StartTimestamp\",\"Interval_Length\",\"Interval_Max\",\"Interval_Compressed_Histogram\""
    ));
    let interval = lines.last().unwrap();
    assert!(interval.starts_with("Tag=response.granted,5.000,2.500,2.0"), "{interval}");
    assert!(interval.contains(",HISTFAAA"), "{interval}");
}

#[test]
fn malformed_log_is_rejected() {
    let message = |log: &str| read(log.as_bytes()).unwrap_err().to_string();
    assert_eq!(message("nonsense\n"), "line 1 of the histogram log is malformed");
    assert!(message("Tag=speed,1.0,2.0,3.0,HISTFAAA\n").contains("`speed`"));
    assert!(message("Tag=queue,1.0,2.0,3.0,HISTFAAA\n").contains("cannot be decoded"));
    assert_eq!(read(b"").unwrap().len(), 0);
}

/// A compressed histogram of a few samples, as the log has it after base64 decoding.
fn compressed() -> Vec<u8> {
    let mut latencies = LatencySet::default();
    (1..40).for_each(|sample| latencies.record(RESPONSE, sample * sample * 100_000));
    let log = String::from_utf8(logged(&latencies)).unwrap();
    STANDARD.decode(log.trim_end().rsplit(',').next().unwrap()).unwrap()
}

/// Reads a log whose only line has `histogram`.
fn read_one(histogram: &[u8]) -> Result<Vec<(Tag, Histogram<u64>)>, HdrLogError> {
    read(format!("Tag=queue,1.0,2.0,3.0,{}\n", STANDARD.encode(histogram)).as_bytes())
}

fn damaged(mut bytes: Vec<u8>, (at, mask): (prop::sample::Index, u8)) -> Vec<u8> {
    *at.get_mut(&mut bytes) ^= mask;
    bytes
}

#[test]
fn length_beyond_the_data_is_rejected_before_it_is_allocated() {
    let mut plain = decompress(compressed()).unwrap();
    plain[4..8].fill(0xff);
    assert_eq!(decompress(plain), None);
}

proptest! {
    #[test]
    fn merged_logs_have_the_percentiles_of_one_histogram(
        trials in prop::collection::vec(prop::collection::vec(0_u64..130_000_000_000, 0..400), 1..5)
    ) {
        let mut whole = Latencies::new();
        let mut merged = LatencySet::default();
        for samples in &trials {
            let mut trial = LatencySet::default();
            for sample in samples {
                whole.record(*sample);
                trial.record(RESPONSE, *sample);
            }
            let exact = trial.percentiles(RESPONSE).unwrap_or_default();
            for (tag, histogram) in read(&logged(&trial)).unwrap() {
                let max = samples.iter().max().copied();
                let samples = Latencies::from_saved(&histogram, exact.clipped, max).unwrap();
                merged.add(tag, &samples);
            }
        }
        let merged = merged.percentiles(RESPONSE).unwrap_or_default();
        prop_assert_eq!(merged, whole.percentiles());
    }

    #[test]
    fn arbitrary_bytes_do_not_panic(log in prop::collection::vec(any::<u8>(), 0..300)) {
        drop(read(&log));
    }

    #[test]
    fn damaged_histogram_is_rejected_or_unchanged(damage: (prop::sample::Index, u8)) {
        match read_one(&damaged(compressed(), damage)) {
            Ok(found) => prop_assert_eq!(found, read_one(&compressed()).unwrap()),
            Err(error) => prop_assert!(error.to_string().contains("cannot be decoded"), "{error}"),
        }
    }

    /// The plain format has no checksum, so this damage reaches the decoder of the counts.
    #[test]
    fn damaged_plain_histogram_does_not_panic(damage: (prop::sample::Index, u8)) {
        drop(read_one(&damaged(decompress(compressed()).unwrap(), damage)));
    }
}
