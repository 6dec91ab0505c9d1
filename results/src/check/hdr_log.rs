//! `latency.hlog`: the latencies of a trial as an `HdrHistogram` V2 interval log, readable by the
//! standard `HdrHistogram` tools.
//!
//! There is one line per tag (`response.granted`, `hand-over`, ...), with values in nanoseconds.
//! Timestamps are seconds of the monotonic clock, the only clock that histories record, so the
//! start time and base time are 0.

use std::io::{self, Read};
use std::time::{Duration, SystemTime};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use flate2::read::ZlibDecoder;
use hdrhistogram::Histogram;
use hdrhistogram::serialization::interval_log::{
    IntervalLogIterator, IntervalLogWriterBuilder, LogEntry, Tag as LogTag,
};
use hdrhistogram::serialization::{Deserializer, Serializer as _, V2DeflateSerializer};
use history::event::Nanos;

use crate::metrics::latency::{LONGEST, Latencies, LatencySet, Tag, nanos};
use crate::stats::percentiles::Percentiles;

/// The largest log that is read, in bytes.
pub const SIZE_MAX: u64 = 64 << 20;
/// The largest encoded histogram that is read, in bytes of base64 and after decompression. Those
/// that lockbench writes have at most 30,000 buckets of 9 bytes.
const ENCODED_MAX: usize = 1 << 20;
/// The first bytes of a histogram in the V2 format, and in its compressed form. In both, the next
/// four bytes are the length of the data.
const PLAIN_COOKIE: [u8; 4] = [0x1c, 0x84, 0x93, 0x13];
const COMPRESSED_COOKIE: [u8; 4] = [0x1c, 0x84, 0x93, 0x14];
/// Nanoseconds per millisecond, the unit of the human-readable `Interval_Max` column.
const MAX_DIVISOR: f64 = 1e6;

/// The column header line.
const LEGEND: &str =
    "\"StartTimestamp\",\"Interval_Length\",\"Interval_Max\",\"Interval_Compressed_Histogram\"";

/// A log that cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum HdrLogError {
    /// A line cannot be parsed.
    #[error("line {line} of the histogram log is malformed")]
    Malformed {
        /// The number of the entry, from 1.
        line: usize,
    },
    /// A line has a tag that this build does not know.
    #[error("the histogram log contains an unknown histogram `{tag}`")]
    UnknownTag {
        /// The tag, truncated to 40 characters.
        tag: String,
    },
    /// A histogram is corrupt, too large, or has values out of range.
    #[error("the histogram `{tag}` cannot be decoded")]
    Undecodable {
        /// Its tag.
        tag: String,
    },
}

/// Writes `latencies` as one interval that lasts from `from` to `to`.
pub fn write(
    latencies: &LatencySet,
    from: Nanos,
    to: Nanos,
    writer: &mut dyn io::Write,
) -> io::Result<()> {
    let mut serializer = V2DeflateSerializer::new();
    let mut sink = writer;

    // The library writes no column header, so that line goes between two writers: one for the
    // comments, and one for the histograms.
    IntervalLogWriterBuilder::new()
        .add_comment("[Histogram log format version 1.3]")
        .add_comment("values in nanoseconds; times in seconds of the monotonic clock")
        .with_start_time(SystemTime::UNIX_EPOCH)
        .with_base_time(SystemTime::UNIX_EPOCH)
        .begin_log_with(&mut sink, &mut serializer)?;
    writeln!(sink, "{LEGEND}")?;
    let mut log = IntervalLogWriterBuilder::new()
        .with_max_value_divisor(MAX_DIVISOR)
        .begin_log_with(&mut sink, &mut serializer)?;

    let start = Duration::from_nanos(from);
    let length = Duration::from_nanos(to.saturating_sub(from));
    for (tag, samples) in latencies.iter() {
        let name = tag.to_string();
        log.write_histogram(samples.kept(), start, length, LogTag::new(&name))
            .map_err(io::Error::other)?;
    }
    Ok(())
}

/// Parses a log produced by [`write()`], and fails at the first invalid line. Lines with the same
/// tag are not merged.
pub fn read(log: &[u8]) -> Result<Vec<(Tag, Histogram<u64>)>, HdrLogError> {
    let mut deserializer = Deserializer::new();
    let mut found = Vec::new();
    for (index, entry) in IntervalLogIterator::new(log).enumerate() {
        let line = index + 1;
        let entry = entry.map_err(|_| HdrLogError::Malformed { line })?;
        let LogEntry::Interval(interval) = entry else { continue };

        let name = interval.tag().map_or("", |tag| tag.as_str());
        let tag = Tag::named(name)
            .ok_or_else(|| HdrLogError::UnknownTag { tag: name.chars().take(40).collect() })?;
        let histogram = decode(&mut deserializer, interval.encoded_histogram())
            .ok_or_else(|| HdrLogError::Undecodable { tag: tag.to_string() })?;
        found.push((tag, histogram));
    }
    Ok(found)
}

/// The histogram of `latencies` in base64, as a line of a log has it.
pub(crate) fn encode(latencies: &Latencies) -> Option<String> {
    let mut bytes = Vec::new();
    V2DeflateSerializer::new().serialize(latencies.kept(), &mut bytes).ok()?;
    Some(STANDARD.encode(bytes))
}

/// The latencies that were [`encode`]d, and that had the percentiles `exact`.
pub(crate) fn restore(encoded: &str, exact: &Percentiles) -> Option<Latencies> {
    complete(&decode(&mut Deserializer::new(), encoded)?, exact)
}

/// Adds the maximum and the number of clipped samples, which a `histogram` lacks, from its
/// percentiles `exact`. `None` if the two do not match.
pub(super) fn complete(histogram: &Histogram<u64>, exact: &Percentiles) -> Option<Latencies> {
    let latencies = Latencies::from_saved(histogram, exact.clipped, exact.max.map(nanos))?;
    (latencies.count() == exact.count).then_some(latencies)
}

/// Decodes a histogram in base64; `None` if it is corrupt, too large, or has values out of range.
fn decode(deserializer: &mut Deserializer, encoded: &str) -> Option<Histogram<u64>> {
    if encoded.len() > ENCODED_MAX {
        return None;
    }
    let bytes = decompress(STANDARD.decode(encoded).ok()?)?;
    let histogram: Histogram<u64> = deserializer.deserialize(&mut bytes.as_slice()).ok()?;
    (histogram.max() <= histogram.highest_equivalent(LONGEST)).then_some(histogram)
}

/// Returns a histogram in the plain V2 format, or `None` if its checksum or length is wrong.
///
/// `Deserializer` can decompress too, but it ignores the checksum and allocates whatever length a
/// damaged header declares, up to 4 GiB.
fn decompress(mut bytes: Vec<u8>) -> Option<Vec<u8>> {
    if let Some(rest) = bytes.strip_prefix(&COMPRESSED_COOKIE) {
        let mut plain = Vec::new();
        ZlibDecoder::new(rest.get(4..)?).take(ENCODED_MAX as u64).read_to_end(&mut plain).ok()?;
        bytes = plain;
    }
    let declared = u32::from_be_bytes(*bytes.strip_prefix(&PLAIN_COOKIE)?.first_chunk()?);
    (declared as usize <= bytes.len()).then_some(bytes)
}

#[cfg(test)]
mod tests;
