//! Helpers for the OpenMetrics text format, a sequence of metric families.
//!
//! The caller must end the output with `# EOF` on a line of its own.

use std::io;

/// Writes the metadata of a metric family: its name, type, unit (`""` for none) and help text.
pub fn head(
    name: &str,
    (kind, unit): (&str, &str),
    help: &str,
    out: &mut dyn io::Write,
) -> io::Result<()> {
    writeln!(out, "# TYPE {name} {kind}")?;
    if !unit.is_empty() {
        writeln!(out, "# UNIT {name} {unit}")?;
    }
    writeln!(out, "# HELP {name} {help}")
}

/// Writes one sample, or nothing if `value` is missing or not finite. `labels` is written verbatim,
/// so its values must be escaped with [`label`].
pub fn sample(
    name: &str,
    labels: &str,
    value: Option<f64>,
    out: &mut dyn io::Write,
) -> io::Result<()> {
    match value.filter(|value| value.is_finite()) {
        Some(value) if labels.is_empty() => writeln!(out, "{name} {value}"),
        Some(value) => writeln!(out, "{name}{{{labels}}} {value}"),
        None => Ok(()),
    }
}

/// Escapes arbitrary `text` for use as a label value.
pub fn label(text: &str) -> String {
    text::escape::label(text)
}
