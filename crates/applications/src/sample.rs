//! Lets tests pass written commands through a [`Wire`].
#![allow(clippy::unwrap_used, clippy::missing_panics_doc, reason = "only tests use it")]

use itertools::Itertools as _;
use proxy::tap::observer::{Content, Execution, Observed};
use strategies::strategy::BackendKind;
use workloads::http::statements::Statement;

use crate::data::{Data, Source};
use crate::wire::{Recording, Wire};

/// The wire of a sale of item 700, with its stock in `goods` and its orders in `orders`.
pub fn wire() -> Wire {
    let source = |table| {
        Source::of([&Statement {
            option: "",
            backend: None,
            text: format!("SELECT a, b FROM {table}"),
            words: Vec::new(),
        }])
    };
    let wire = Wire::default();
    wire.reset(Data { stock: source("goods"), orders: source("orders"), rebuild: None, item: 700 });
    wire
}

/// Each of `lines` is SQL, or a Redis command after `>`. SQL after `|` finds a transaction open.
pub fn replay(wire: &Wire, lines: &[&str]) -> Recording {
    wire.start_recording();
    for line in lines {
        let text = line.trim_start_matches(['>', '|', ' ']);
        let words = text.split(' ').map(str::as_bytes).collect_vec();
        let executed =
            [Execution { text: text.to_owned(), values: vec!["'; UPDATE goods'".to_owned()] }];
        let (backend, connection, content) = if line.starts_with('>') {
            (BackendKind::Redis, 0, Content::Command(&words))
        } else {
            (BackendKind::MySql, 1, Content::Sql(&executed))
        };
        wire.observer(0, backend)(Observed {
            connection,
            in_transaction: line.starts_with('|'),
            database: 0,
            content,
        });
    }
    wire.end_recording()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::commands::Verb;

    #[test]
    fn only_the_end_of_a_transaction_that_wrote_is_a_commit() {
        let last = |lines: &[&str]| replay(&wire(), lines).sent.pop().unwrap().shape.verb;
        let write = "UPDATE goods SET stock = 0";
        assert_eq!(last(&[write, "| ROLLBACK TO SAVEPOINT a", "| COMMIT"]), Verb::Commit);
        assert_eq!(last(&[write, "| SET autocommit=1"]), Verb::Commit);
        assert_eq!(last(&[write, "COMMIT"]), Verb::End);
        assert_eq!(last(&["insert into orders_log values (?)", "| COMMIT"]), Verb::End);
    }

    #[test]
    fn a_step_has_one_shape_whatever_its_keys_and_values() {
        for pair in [
            ["> SET lock:alice a NX", "> set lock:3f-bc b px 9 nx"],
            ["> EVAL return 1 a", "> EVALSHA 63143b6f8007b98c53ca2149822777b3566f9241 1 b"],
            ["INSERT INTO orders VALUES (1, 'a')", "/* 7f */ insert into orders values (-2, 'b')"],
        ] {
            let sent = replay(&wire(), &pair).sent;
            assert_eq!(sent[0].shape, sent[1].shape);
        }
    }

    #[test]
    fn background_jobs_are_left_out_unless_they_name_the_item() {
        let wire = wire();
        wire.ignore(&replay(
            &wire,
            &["> SET job:1a a NX", "UPDATE goods SET stock = 1 WHERE id = 5"],
        ));
        let lines = [
            "> SET job:2b b NX",
            "> SET user:2 b NX",
            "UPDATE goods SET stock = 1 WHERE id = 6",
            "UPDATE goods SET stock = 1 WHERE id = 700",
        ];
        assert_eq!(lines.map(|line| replay(&wire, &[line]).sent.len()), [0, 1, 0, 1]);
    }
}
