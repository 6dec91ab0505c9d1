//! Joins each script with the commands that it ran.
//!
//! Some releases of Redis 6.2 show a script after its commands. Either way, they are closer to it in
//! time than to their other neighbour, so each script votes on the order of its node.

use itertools::Itertools as _;

use crate::capture::command::is_script;
use crate::capture::line::{Line, Words};

/// The most bytes of the commands of a script that are followed.
const SCRIPT_MAX: usize = 1 << 20;
/// A busy host can delay a command, so the unusual order needs this many more votes.
const VOTES_MIN: i64 = 3;
/// The most commands that an example has.
const EXAMPLE_MAX: usize = 6;

/// What a client sent, and what that ran.
pub(super) struct Call<'c> {
    pub(super) line: &'c Line<'c>,
    /// The commands of a script, a line each; `None` for any other command.
    ran: Option<&'c [u8]>,
}

impl<'c> Call<'c> {
    pub(super) const fn is_script(&self) -> bool {
        self.ran.is_some()
    }

    /// The commands of a script.
    pub(super) fn commands(&self) -> impl Iterator<Item = Words<'c>> + use<'c> {
        self.ran.unwrap_or_default().split_inclusive(|byte| *byte == b'\n').map(Words)
    }

    /// The names of its commands, such as `EVALSHA [GET, ZADD]`.
    pub(super) fn example(&self) -> String {
        let name = |mut words: Words<'_>| {
            let letters = words.next().unwrap_or_default().iter().take(32);
            let letters = letters.filter(|it| it.is_ascii_alphabetic() || b"._".contains(it));
            letters.map(|letter| char::from(letter.to_ascii_uppercase())).collect::<String>()
        };
        let sent = name(self.line.words.clone());
        let ran = self.commands().take(EXAMPLE_MAX).map(name).join(", ");
        if self.is_script() { format!("{sent} [{ran}]") } else { sent }
    }
}

#[derive(Default)]
pub(super) struct Calls {
    /// The last line that a client sent, if that is a script.
    script: Vec<u8>,
    ran: Vec<u8>,
    /// The times of that script, and of the first and the last command since.
    times_us: [i64; 3],
    /// The votes for scripts that follow their commands, less those against.
    reversed: i64,
    /// The scripts, and those among them whose commands were seen.
    pub(super) scripts: [u64; 2],
}

impl Calls {
    /// Reads the `line` with this `text`, and passes the calls that it completes to `take`.
    pub(super) fn add(&mut self, text: &[u8], line: &Line<'_>, take: &mut impl FnMut(&Call<'_>)) {
        if line.connection.is_none() {
            if self.ran.is_empty() {
                self.times_us[1] = line.time_us;
            }
            self.times_us[2] = line.time_us;
            if self.ran.len() < SCRIPT_MAX {
                self.ran.extend_from_slice(line.words.0);
                self.ran.push(b'\n');
            }
            return;
        }

        let is_script = line.words.clone().next().is_some_and(is_script);
        self.end_script(is_script.then_some(line), take);
        if is_script {
            self.script.extend_from_slice(text);
            self.times_us[0] = line.time_us;
            self.scripts[0] += 1;
        } else {
            take(&Call { line, ran: None });
        }
    }

    /// Passes the commands since the last line of a client to `take`. `next` is a script that follows them.
    pub(super) fn end_script(&mut self, next: Option<&Line<'_>>, take: &mut impl FnMut(&Call<'_>)) {
        if !self.ran.is_empty() {
            let [called_us, first_us, last_us] = self.times_us;
            let previous = Line::parse(&self.script);
            let before_us = previous.as_ref().map_or(i64::MAX, |_| first_us - called_us);
            let after_us = next.map_or(i64::MAX, |next| next.time_us - last_us);
            self.reversed += before_us.cmp(&after_us) as i64;

            let line = match (previous.as_ref(), next) {
                (Some(_), Some(next)) if self.reversed >= VOTES_MIN => Some(next),
                (previous, next) => previous.or(next),
            };
            if let Some(line) = line {
                self.scripts[1] += 1;
                take(&Call { line, ran: Some(&self.ran) });
            }
        }
        self.script.clear();
        self.ran.clear();
    }
}
