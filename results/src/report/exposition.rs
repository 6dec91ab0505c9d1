//! The text format of OpenMetrics: families of samples, one after the other.
//!
//! Whoever writes a page ends it with `# EOF` on a line of its own.

use std::io;

/// Begins a family: its name, its kind and unit (`""` for none), and what it is.
///
/// # Errors
///
/// What the writer says.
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

/// One sample; nothing if there is no value: what was not measured is absent. `labels` are written as they are, so every
/// value in them went through [`label`].
///
/// # Errors
///
/// What the writer says.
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

/// `text` for the value of a label, harmless whatever it contains.
pub fn label(text: &str) -> String {
    crate::text::escape::label(text)
}
