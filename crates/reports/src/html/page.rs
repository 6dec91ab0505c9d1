//! The styles, scripts and output escaping that all HTML pages share.

use std::io;

use askama::Template;
use text::escape;

pub(crate) const STYLES: [&str; 2] = [
    include_str!("../../templates/vendor/uPlot.min.css"),
    include_str!("../../templates/report.css"),
];
pub(crate) const SCRIPTS: [&str; 2] = [
    include_str!("../../templates/vendor/uPlot.iife.min.js"),
    include_str!("../../templates/report.js"),
];
pub(crate) const LICENSE: &str = include_str!("../../templates/vendor/LICENSE");

/// Renders `page`. The template escapes markup, and this function also escapes control and
/// invisible characters.
pub(crate) fn write(page: &impl Template, out: &mut dyn io::Write) -> io::Result<()> {
    out.write_all(escape::visible(&page.render().map_err(io::Error::other)?).as_bytes())
}
