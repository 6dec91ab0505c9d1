//! Terminal output: results on standard output, everything else on standard error, and colour only
//! if enabled.

use std::io::{Error, ErrorKind, Write as _};
use std::sync::{Mutex, PoisonError};

use indicatif::{ProgressBar, WeakProgressBar};
use text::escape::for_terminal;
use text::message::text;

use crate::language::{lang, show_usage};

/// The progress bar that is on standard error, if any.
static BAR: Mutex<Option<WeakProgressBar>> = Mutex::new(None);

/// Makes notes and errors appear above `bar` for as long as it exists.
pub fn write_above(bar: &ProgressBar) {
    *BAR.lock().unwrap_or_else(PoisonError::into_inner) = Some(bar.downgrade());
}

/// Writes a result to standard output, escaping control characters and bidirectional marks. JSON
/// must use its own escapes for those. A broken pipe (`| head`) is not an error.
pub fn print(text: &str) -> std::io::Result<()> {
    let text = for_terminal(text);
    let mut output = anstream::stdout().lock();
    let written = output.write_all(text.as_bytes()).and_then(|()| output.flush());
    match written {
        Err(error) if error.kind() == ErrorKind::BrokenPipe => Ok(()),
        written => written.map_err(|error| {
            Error::new(error.kind(), format!("could not write to standard output: {error}"))
        }),
    }
}

/// Prints `english` in the chosen language. It is for text that no run saves, such as help.
pub fn print_usage(english: &str) -> std::io::Result<()> {
    print(&show_usage(english))
}

/// Writes a note to standard error, ignoring write errors.
pub fn note(text: &str) {
    styled_note(&for_terminal(text));
}

/// Writes the message `english` to standard error as a line in the chosen language.
pub fn tell(english: &str) {
    note(&(lang().show(english) + "\n"));
}

/// Like [`tell`], for a warning.
pub fn warn(english: &str) {
    note(&(text!(lang(), "progress-warning", what = english) + "\n"));
}

fn styled_note(text: &str) {
    let write = || {
        let mut output = anstream::stderr().lock();
        // Ignore a failure, because there is nowhere left to report it.
        let _ = output.write_all(text.as_bytes()).and_then(|()| output.flush());
    };
    let bar = BAR.lock().unwrap_or_else(PoisonError::into_inner).clone();
    match bar.and_then(|it| it.upgrade()) {
        Some(bar) => bar.suspend(write),
        None => write(),
    }
}

/// Writes an error and its causes to standard error.
pub fn error(error: &anyhow::Error) {
    let message = for_terminal(&show_usage(&format!("{error:#}")));
    let label = lang().pick("error", "错误");
    let colon = lang().colon();
    // `anstream` strips the colour codes if colour is disabled.
    styled_note(&format!("\u{1b}[1;31m{label}\u{1b}[0m{colon}{message}\n"));
}
