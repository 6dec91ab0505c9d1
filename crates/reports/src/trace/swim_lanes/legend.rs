//! The legend of the diagram.

use text::lang::Lang;
use text::svg::Svg;

use super::frame::{MARGIN, width_of};
use super::signs::shape;
use crate::trace::Sign;

/// Width of a legend symbol.
const SHAPE: f64 = 24.0;

enum Shape {
    Line(&'static str),
    Bar(&'static str),
    Sign(Sign),
}

const SHAPES: [(Shape, &str, &str); 8] = [
    (Shape::Line("wait"), "waits", "等待"),
    (Shape::Bar("perhaps"), "possible hold", "可能持锁"),
    (Shape::Bar("certain"), "definite hold", "确定持锁"),
    (Shape::Line("lease"), "lease valid", "租约有效"),
    (Shape::Sign(Sign::Read), "reads, or checks its lease", "读取或检查租约"),
    (Shape::Sign(Sign::Write), "writes", "写入"),
    (Shape::Sign(Sign::Refused), "rejected, or no reply", "被拒绝或无响应"),
    (Shape::Bar("breach"), "violation", "违规"),
];

/// Draws the legend with its baseline at `y`.
pub(super) fn draw(svg: &mut Svg, y: f64, lang: Lang) {
    let mut x = MARGIN;
    for (shown, english, chinese) in &SHAPES {
        let words = lang.pick(english, chinese);
        match shown {
            Shape::Line(class) => svg.line(class, (x, y - 4.0), (x + SHAPE, y - 4.0)),
            Shape::Bar(class) => svg.rect(class, (x, y - 10.0), (SHAPE, 12.0), 2),
            Shape::Sign(sign) => shape(svg, *sign, (x + SHAPE / 2.0, y - 4.0)),
        }
        svg.text("faint", (x + SHAPE + 7.0, y), words);
        x += SHAPE + 7.0 + width_of(words) * 1.1 + 20.0;
    }
}
