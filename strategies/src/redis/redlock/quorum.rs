//! Counts the votes of independent nodes.

use crate::lock::{Certainty, LockError};

/// One node's vote, or the error that prevented it.
pub(crate) type Answer = Result<bool, LockError>;

/// The outcome of a vote.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Decision {
    /// A majority of all nodes said yes.
    Yes,
    /// There is no majority, even if all failed nodes said yes.
    No,
    /// The outcome depends on the nodes that failed.
    Open,
}

/// The votes of all nodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct Votes {
    yes: usize,
    no: usize,
    failed: usize,
}

impl Votes {
    /// Counts one reply per node.
    pub(crate) fn of(answers: &[Answer]) -> Self {
        let mut votes = Self::default();
        for answer in answers {
            match answer {
                Ok(true) => votes.yes += 1,
                Ok(false) => votes.no += 1,
                Err(_) => votes.failed += 1,
            }
        }
        votes
    }

    /// How many nodes said yes.
    pub(crate) const fn yes(self) -> usize {
        self.yes
    }

    /// The size of a majority of all nodes, including those that failed.
    pub(crate) const fn quorum(self) -> usize {
        (self.yes + self.no + self.failed) / 2 + 1
    }

    /// Whether enough nodes answered to make a majority.
    pub(crate) const fn is_quorate(self) -> bool {
        self.yes + self.no >= self.quorum()
    }

    /// The outcome of the vote.
    pub(crate) const fn decision(self) -> Decision {
        if self.yes >= self.quorum() {
            Decision::Yes
        } else if self.yes + self.failed < self.quorum() {
            Decision::No
        } else {
            Decision::Open
        }
    }
}

/// The error for a vote with too few replies to decide it.
pub(crate) fn undecided(answers: &[Answer], certainty: Certainty) -> LockError {
    let errors = || answers.iter().filter_map(|answer| answer.as_ref().err());
    LockError::NoQuorum {
        answered: answers.len() - errors().count(),
        nodes: answers.len(),
        reason: errors()
            .next()
            .map_or_else(|| "all responses arrived too late".into(), ToString::to_string),
        certainty,
    }
}

/// Whether the request may have taken effect on any node.
pub(crate) fn certainty(answers: &[Answer]) -> Certainty {
    if answers.iter().any(may_have_applied) { Certainty::Unknown } else { Certainty::NotApplied }
}

/// Whether the request took effect on this node, or may have.
pub(crate) fn may_have_applied(answer: &Answer) -> bool {
    match answer {
        Ok(applied) => *applied,
        Err(error) => error.certainty() == Certainty::Unknown,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answers(signs: &str) -> Vec<Answer> {
        let server = || String::from("redis://h:1");
        let answer = |sign| match sign {
            '+' => Ok(true),
            '-' => Ok(false),
            'x' => Err(LockError::Unreachable { server: server(), reason: "refused".into() }),
            _ => Err(LockError::Lost { server: server(), reason: "nothing".into() }),
        };
        signs.chars().map(answer).collect()
    }

    #[test]
    fn majority_counts_failed_nodes() {
        let decide = |signs| Votes::of(&answers(signs)).decision();
        for signs in ["+", "++x", "+++--", "+++xx", "++++??"] {
            assert_eq!(decide(signs), Decision::Yes, "{signs}");
        }
        for signs in ["-", "+--", "++---", "+---x", "+++---", "++-x---"] {
            assert_eq!(decide(signs), Decision::No, "{signs}");
        }
        for signs in ["x", "+-x", "++xxx", "++--x", "xxxxx", "+++??-"] {
            assert_eq!(decide(signs), Decision::Open, "{signs}");
        }
    }

    #[test]
    fn half_of_the_nodes_is_no_majority() {
        assert_eq!(Votes::of(&answers("++--")).decision(), Decision::No);
        assert_eq!(Votes::of(&answers("++xx")).decision(), Decision::Open);
        assert!(!Votes::of(&answers("+-xx")).is_quorate());
        assert!(Votes::of(&answers("+--x")).is_quorate());
    }

    #[test]
    fn no_quorum_error_has_the_count_and_first_failure() {
        let error = undecided(&answers("+xx"), Certainty::NotApplied);
        let words = "1 of 3 nodes answered: could not reach redis://h:1: refused";
        assert_eq!((error.to_string().as_str(), error.class()), (words, "no-quorum"));
    }

    #[test]
    fn unanswered_request_has_an_unknown_outcome() {
        assert_eq!(certainty(&answers("-xx")), Certainty::NotApplied);
        assert_eq!(certainty(&answers("-x?")), Certainty::Unknown);
        assert_eq!(certainty(&answers("+xx")), Certainty::Unknown);
    }
}
