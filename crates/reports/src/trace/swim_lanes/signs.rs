//! The event markers on a lane's bars, and the labels above them.

use text::lang::Lang;
use text::svg::{Px, Svg};

use super::frame::{BAR, Frame, ROW};
use super::labels::{Label, Placed, place};
use crate::trace::ruler::Ruler;
use crate::trace::{Moment, Sign};

/// Markers closer than this many pixels share a label.
const NEAR: f64 = 10.0;
/// The most labels that are merged into one.
const JOINED_MAX: usize = 4;

/// The markers of a lane, with their labels laid out.
pub(super) struct Signs<'t> {
    clusters: Vec<Cluster<'t>>,
    labels: Vec<Placed>,
}

/// Timeline entries so close together that they share one marker.
struct Cluster<'t> {
    x: f64,
    moments: Vec<&'t Moment>,
}

impl<'t> Signs<'t> {
    /// Lays out the visible `moments`. Labels avoid the vertical line at `line`.
    pub(super) fn of(
        frame: &Frame,
        moments: impl Iterator<Item = &'t Moment>,
        line: Option<f64>,
        lang: Lang,
    ) -> Self {
        let mut clusters: Vec<Cluster<'t>> = Vec::new();
        let drawn = moments.filter(|moment| {
            frame.shows(moment.at) && moment.sign != Sign::LeaseEnd && !moment.label.is_empty()
        });
        for moment in drawn {
            let x = frame.x(moment.at);
            let of_key = |cluster: &&mut Cluster<'t>| cluster.heaviest().key == moment.key;
            let known = clusters.iter_mut().rev().find(of_key);
            match known.filter(|cluster| x - cluster.x < NEAR) {
                Some(cluster) => cluster.moments.push(moment),
                None => clusters.push(Cluster { x, moments: vec![moment] }),
            }
        }

        let labels = place(clusters.iter().map(|it| it.label(lang)).collect(), line);
        Self { clusters, labels }
    }

    /// How many rows the labels take.
    pub(super) fn rows(&self) -> u32 {
        self.labels.iter().map(|label| label.row + 1).max().unwrap_or(0)
    }

    /// Draws the markers on the bars, and the labels above the first bar. `tops` has the key and
    /// top edge of each bar.
    pub(super) fn draw(&self, svg: &mut Svg, ruler: &Ruler, tops: &[(u32, f64)]) {
        let Some((_, first)) = tops.first() else { return };
        for label in &self.labels {
            let y = first - 8.0 - f64::from(label.row) * ROW;
            svg.line("lead", (label.x, y + 2.0), (label.x, *first));
            svg.text("label", (label.from, y), &label.text);
        }

        for cluster in &self.clusters {
            let key = cluster.heaviest().key;
            let top = tops.iter().find(|(known, _)| *known == key).map_or(first, |(_, top)| top);
            cluster.draw(svg, ruler, top + BAR / 2.0);
        }
    }
}

impl Cluster<'_> {
    /// The entry with the highest weight.
    fn heaviest(&self) -> &Moment {
        let heavier = |one: &&Moment, other: &&Moment| one.weight.cmp(&other.weight);
        self.moments.iter().copied().max_by(heavier).expect("a cluster has a moment")
    }

    fn label(&self, lang: Lang) -> Label {
        let mut words: Vec<&str> = self.moments.iter().map(|moment| &*moment.label).collect();
        words.dedup();
        let more = if words.len() > JOINED_MAX { lang.pick(", …", "，…") } else { "" };
        words.truncate(JOINED_MAX);
        let text = words.join(lang.pick(", ", "，")) + more;
        Label { x: self.x, text, weight: self.heaviest().weight }
    }

    /// Draws the marker, with a tooltip that lists its entries.
    fn draw(&self, svg: &mut Svg, ruler: &Ruler, y: f64) {
        let lines = self.moments.iter();
        let lines: Vec<String> =
            lines.map(|moment| format!("{} {}", ruler.instant(moment.at), moment.words)).collect();
        svg.group("g", &[], |svg| {
            svg.words("title", &[], &lines.join(ruler.lang().pick("; ", "；")));
            shape(svg, self.heaviest().sign, (self.x, y));
        });
    }
}

/// Draws the marker for `sign`.
pub(super) fn shape(svg: &mut Svg, sign: Sign, (x, y): (f64, f64)) {
    match sign {
        Sign::Write => {
            let corners = [(x, y - 7.0), (x + 7.0, y), (x, y + 7.0), (x - 7.0, y)];
            let corners = corners.map(|(x, y)| format!("{},{}", Px(x), Px(y))).join(" ");
            svg.empty("polygon", &[("class", &"sign write"), ("points", &corners)]);
        }
        Sign::Read | Sign::Look => svg.circle("sign", (x, y), 5),
        Sign::Refused => svg.rect("sign refused", (x - 5.0, y - 5.0), (10.0, 10.0), 0),
        Sign::Asked | Sign::Granted | Sign::Release | Sign::Other | Sign::LeaseEnd => {
            svg.rect("sign", (x - 2.0, y - 7.0), (4.0, 14.0), 0);
        }
    }
}
