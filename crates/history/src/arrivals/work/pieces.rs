//! A distribution that is log-normal between its percentiles, in multiples of its median.
//!
//! The logarithm of a duration is a broken line over the score of a standard normal variable. With
//! one percentile beside the median, the line is straight.

use statrs::distribution::{ContinuousCDF as _, Normal};

/// The bend of a line that runs straight from the median to the next percentile.
pub(super) const STRAIGHT: f64 = 0.5;

/// The line has a point for the median, for its bend, and for each further percentile.
const POINTS_MAX: usize = 6;

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Pieces {
    /// Pairs of a score and a logarithm, of which the last may repeat.
    points: [(f64, f64); POINTS_MAX],
    slope_below: f64,
    slope_above: f64,
}

/// One straight part of the line.
#[derive(Clone, Copy)]
struct Piece {
    from: f64,
    to: f64,
    /// The logarithm at the score 0.
    offset: f64,
    slope: f64,
}

impl Piece {
    /// The score from which it exceeds `logarithm`.
    fn crossing(self, logarithm: f64) -> f64 {
        let score = (logarithm - self.offset) / self.slope;
        if score.is_nan() { self.to } else { score.clamp(self.from, self.to) }
    }
}

impl Pieces {
    /// The log-normal whose logarithm has the standard deviation `sigma`.
    pub(super) const fn straight(sigma: f64) -> Self {
        Self { points: [(0.0, 0.0); POINTS_MAX], slope_below: sigma, slope_above: sigma }
    }

    /// The line through the median and the points of `tails`. `bend`, from 0 to 1, is the share of its
    /// rise to the first of them that comes early.
    pub(super) fn through(tails: impl Iterator<Item = (f64, f64)>, bend: f64) -> Self {
        let mut line = Self::straight(0.0);
        for (index, (score, logarithm)) in tails.enumerate() {
            let (last_score, last_logarithm) = line.points[POINTS_MAX - 1];
            // A jump to a slow path says nothing about the durations beyond it.
            let last_slope = (logarithm - last_logarithm) / (score - last_score);
            line.slope_above = last_slope.min(logarithm / score);
            if index == 0 {
                line.slope_below = line.slope_above;
                line.points[1] = (score * (1.0 - bend), logarithm * bend);
            }
            line.points[index + 2..].fill((score, logarithm));
        }
        line
    }

    fn pieces(&self) -> impl Iterator<Item = Piece> {
        let piece = |from, to, (score, logarithm): (f64, f64), slope: f64| Piece {
            from,
            to,
            offset: logarithm - slope * score,
            slope,
        };
        let pairs = self.points.windows(2).filter(|pair| pair[0].0 < pair[1].0);
        let between = pairs.map(move |pair| {
            let start = pair[0];
            let end = pair[1];
            piece(start.0, end.0, start, (end.1 - start.1) / (end.0 - start.0))
        });

        let last = self.points[POINTS_MAX - 1];
        let below = piece(f64::NEG_INFINITY, 0.0, self.points[0], self.slope_below);
        let above = piece(last.0, f64::INFINITY, last, self.slope_above);
        [below].into_iter().chain(between).chain([above])
    }

    /// The duration at this `score`.
    pub(super) fn factor_at(&self, score: f64) -> f64 {
        let score = score.clamp(f64::MIN, f64::MAX);
        let piece = self.pieces().find(|piece| score <= piece.to);
        piece.map_or(1.0, |piece| (piece.offset + piece.slope * score).exp())
    }

    /// The share of the durations above `factor`.
    pub(super) fn share_above(&self, factor: f64) -> f64 {
        let normal = Normal::standard();
        let above = |it: Piece| normal.sf(it.crossing(factor.ln())) - normal.sf(it.to);
        self.pieces().map(above).sum()
    }

    /// The mean if longer durations are cut to `factor`.
    pub(super) fn mean_cut_at(&self, factor: f64) -> f64 {
        let normal = Normal::standard();
        let below = |piece: Piece| {
            let Piece { from, offset, slope, .. } = piece;
            let weight = normal.cdf(piece.crossing(factor.ln()) - slope) - normal.cdf(from - slope);
            (offset + slope * slope / 2.0 + weight.max(0.0).ln()).exp()
        };
        self.pieces().map(below).sum::<f64>() + factor * self.share_above(factor)
    }
}
