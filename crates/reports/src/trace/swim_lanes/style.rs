//! The CSS rules of the diagram.

pub(crate) const LIGHT: &str = "
text { font: 12px system-ui, -apple-system, 'Segoe UI', 'DejaVu Sans', sans-serif; fill: #1f2937; }
.page { fill: #ffffff; }
.middle { text-anchor: middle; }
.end { text-anchor: end; }
.title { font-size: 20px; font-weight: 700; }
.what { font-size: 14px; }
.why { font-size: 14px; }
.strong { font-weight: 700; }
.faint { fill: #6b7280; }
.command { font-family: ui-monospace, 'DejaVu Sans Mono', monospace; font-size: 11px; fill: #6b7280; }
.lane { fill: #f3f4f6; }
.badge { fill: #1f2937; }
.badge.between { fill: #9ca3af; }
.letter { fill: #ffffff; font-weight: 700; }
.grid { stroke: #d1d5db; stroke-width: 1; }
.mark { fill: #6b7280; font-size: 11px; }
.wait { stroke: #6b7280; stroke-width: 2; stroke-dasharray: 2 4; }
.perhaps { fill: #bfdbfe; stroke: #2563eb; stroke-width: 1; stroke-dasharray: 4 3; }
.certain { fill: #2563eb; }
.lease { stroke: #059669; stroke-width: 4; }
.lease-end { stroke: #059669; stroke-width: 2; }
.lease-word { fill: #047857; font-size: 11px; }
.lead { stroke: #9ca3af; stroke-width: 1; }
.label { font-size: 11px; }
.sign { fill: #ffffff; stroke: #1f2937; stroke-width: 1.5; }
.sign.write { fill: #f59e0b; }
.sign.refused { fill: #fecaca; stroke: #b91c1c; }
.fault { fill: #e9d5ff; stroke: #7e22ce; }
.fault-shade { fill: #a855f7; fill-opacity: 0.12; }
.fault-word { fill: #1f2937; font-size: 11px; }
.breach { fill: #dc2626; fill-opacity: 0.16; }
.breach-line { stroke: #dc2626; stroke-width: 2; }
.breach-word { fill: #b91c1c; font-size: 13px; font-weight: 700; }
";

/// Overrides for the dark colour scheme.
pub(crate) const DARK: &str = "
  text { fill: #e5e7eb; }
  .page { fill: #0d1117; }
  .faint, .command, .mark { fill: #9ca3af; }
  .lane { fill: #161b22; }
  .badge { fill: #e5e7eb; }
  .badge.between { fill: #6b7280; }
  .letter { fill: #0d1117; }
  .grid { stroke: #30363d; }
  .perhaps { fill: #1e3a5f; stroke: #60a5fa; }
  .certain { fill: #3b82f6; }
  .lease, .lease-end { stroke: #34d399; }
  .lease-word { fill: #34d399; }
  .sign { fill: #0d1117; stroke: #e5e7eb; }
  .sign.write { fill: #f59e0b; }
  .sign.refused { fill: #7f1d1d; stroke: #fca5a5; }
  .fault-shade { fill: #c084fc; fill-opacity: 0.16; }
  .fault { fill: #581c87; stroke: #c084fc; }
  .fault-word { fill: #f9fafb; }
  .breach { fill: #f87171; fill-opacity: 0.22; }
  .breach-line { stroke: #f87171; }
  .breach-word { fill: #fca5a5; }
";
