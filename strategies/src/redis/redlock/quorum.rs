//! What the votes of several independent nodes decide together.

use crate::lock::{Certainty, LockError};

/// What one node said to a question of yes or no.
pub(crate) type Answer = Result<bool, LockError>;

/// What most nodes say.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Decision {
    /// A majority of all nodes said yes.
    Yes,
    /// A majority cannot have said yes, whatever the silent ones did.
    No,
    /// The silent ones would decide.
    Open,
}

/// The votes of all nodes, those that are silent included.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct Votes {
    yes: usize,
    no: usize,
    silent: usize,
}

impl Votes {
    /// Counts one answer of each node.
    pub(crate) fn of(answers: &[Answer]) -> Self {
        let mut votes = Self::default();
        for answer in answers {
            match answer {
                Ok(true) => votes.yes += 1,
                Ok(false) => votes.no += 1,
                Err(_) => votes.silent += 1,
            }
        }
        votes
    }

    /// How many nodes said yes.
    pub(crate) const fn yes(self) -> usize {
        self.yes
    }

    /// How many nodes are a majority: of all that there are, not of those that answered.
    pub(crate) const fn quorum(self) -> usize {
        (self.yes + self.no + self.silent) / 2 + 1
    }

    /// Whether enough nodes answered to make a majority.
    pub(crate) const fn is_quorate(self) -> bool {
        self.yes + self.no >= self.quorum()
    }

    /// What they decide.
    pub(crate) const fn decision(self) -> Decision {
        if self.yes >= self.quorum() {
            Decision::Yes
        } else if self.yes + self.silent < self.quorum() {
            Decision::No
        } else {
            Decision::Open
        }
    }
}

/// The error for answers that leave the matter open.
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

/// Whether a question that these are the answers to may have changed anything on any node.
pub(crate) fn certainty(answers: &[Answer]) -> Certainty {
    if answers.iter().any(may_have_applied) { Certainty::Unknown } else { Certainty::NotApplied }
}

/// Whether the node did what it was asked, or may have.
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
    fn a_majority_is_one_of_all_nodes() {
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
    fn an_open_matter_names_who_was_silent_and_how_many() {
        let error = undecided(&answers("+xx"), Certainty::NotApplied);
        let words = "1 of 3 nodes answered: could not reach redis://h:1: refused";
        assert_eq!((error.to_string().as_str(), error.class()), (words, "no-quorum"));
    }

    #[test]
    fn what_was_sent_without_an_answer_may_have_applied() {
        assert_eq!(certainty(&answers("-xx")), Certainty::NotApplied);
        assert_eq!(certainty(&answers("-x?")), Certainty::Unknown);
        assert_eq!(certainty(&answers("+xx")), Certainty::Unknown);
    }
}
