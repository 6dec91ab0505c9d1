//! What happened in a lane: signs on its bars, and labels above them.

use crate::text::svg::{Px, Svg};
use crate::trace::ruler::Ruler;
use crate::trace::{Moment, Sign};

use super::frame::{BAR, Frame, ROW};
use super::labels::{Placed, Wanted, place};

/// Signs nearer than this share a label.
const NEAR: f64 = 10.0;
/// Labels that are joined to one at most.
const JOINED_MAX: usize = 4;

/// The signs of a lane, and their labels in their places.
pub(super) struct Signs<'t> {
    clusters: Vec<Cluster<'t>>,
    labels: Vec<Placed>,
}

/// Several moments so near to each other that they look like one.
struct Cluster<'t> {
    x: f64,
    moments: Vec<&'t Moment>,
}

impl<'t> Signs<'t> {
    /// Those of `moments` that are in the picture; no label lies on the upright line at `line`.
    pub(super) fn of(
        frame: &Frame,
        moments: impl Iterator<Item = &'t Moment>,
        line: Option<f64>,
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
        let labels = place(clusters.iter().map(Cluster::label).collect(), line);
        Self { clusters, labels }
    }

    /// How many rows the labels take.
    pub(super) fn rows(&self) -> u32 {
        self.labels.iter().map(|label| label.row + 1).max().unwrap_or(0)
    }

    /// Draws them on the bars that begin at `tops`, by key; the labels stand above the first.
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
    /// The moment that explains most.
    fn heaviest(&self) -> &Moment {
        let heavier = |one: &&Moment, other: &&Moment| one.weight.cmp(&other.weight);
        self.moments.iter().copied().max_by(heavier).expect("a cluster has a moment")
    }

    fn label(&self) -> Wanted {
        let mut words: Vec<&str> = self.moments.iter().map(|moment| &*moment.label).collect();
        words.dedup();
        let more = if words.len() > JOINED_MAX { ", …" } else { "" };
        words.truncate(JOINED_MAX);
        let text = words.join(", ") + more;
        Wanted { x: self.x, text, weight: self.heaviest().weight }
    }

    /// Its sign; what it stands for comes up under the pointer.
    fn draw(&self, svg: &mut Svg, ruler: &Ruler, y: f64) {
        let told = self.moments.iter();
        let told: Vec<String> =
            told.map(|moment| format!("{} {}", ruler.instant(moment.at), moment.words)).collect();
        svg.group("g", &[], |svg| {
            svg.words("title", &[], &told.join("; "));
            shape(svg, self.heaviest().sign, (self.x, y));
        });
    }
}

/// The shape of `sign`.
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
