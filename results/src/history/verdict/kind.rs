//! Kinds of violation: those of the released enum, and the open kinds, which have only a name.

use std::borrow::Cow;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::history::verdict::ViolationKind;

/// A kind of violation that `ViolationKind` lacks. It decides the verdict wherever it is checked.
///
/// It is saved with its findings, so they can be shown by a build that does not know it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct OpenKind {
    /// The name used in gates and reports.
    #[serde(rename = "kind")]
    pub(crate) name: Cow<'static, str>,
    /// The requirement that it violates.
    pub(crate) requirement: Cow<'static, str>,
    /// The kind whose rules it follows: whether it is a data anomaly, what its opportunities are, and how it is traced.
    pub(crate) like: ViolationKind,
}

/// Any kind of violation. Kinds with the same name are equal.
#[derive(Debug, Clone, Copy)]
pub enum Kind<'a> {
    /// A variant of the released `ViolationKind`.
    Released(ViolationKind),
    /// A kind that `ViolationKind` lacks.
    Open(&'a OpenKind),
}

impl<'a> Kind<'a> {
    /// The name used in gates and reports.
    pub fn name(self) -> &'a str {
        match self {
            Self::Released(kind) => kind.name(),
            Self::Open(kind) => &kind.name,
        }
    }

    /// The requirement that it violates, as a sentence without a full stop.
    pub fn requirement(self) -> &'a str {
        match self {
            Self::Released(kind) => kind.demand(),
            Self::Open(kind) => &kind.requirement,
        }
    }

    /// Whether it decides the verdict of a cell that counts these released kinds.
    pub fn counts(self, counted: &[ViolationKind]) -> bool {
        match self {
            Self::Released(kind) => counted.contains(&kind),
            Self::Open(_) => true,
        }
    }

    /// The kind whose rules it follows.
    pub(crate) const fn like(self) -> ViolationKind {
        match self {
            Self::Released(kind) => kind,
            Self::Open(kind) => kind.like,
        }
    }

    pub(crate) const fn is_damage(self) -> bool {
        self.like().is_damage()
    }

    pub(crate) fn released() -> impl Iterator<Item = Self> {
        ViolationKind::ALL.into_iter().map(Self::Released)
    }
}

impl PartialEq for Kind<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.name() == other.name()
    }
}

impl Eq for Kind<'_> {}

impl From<ViolationKind> for Kind<'_> {
    fn from(kind: ViolationKind) -> Self {
        Self::Released(kind)
    }
}
