//! What the controller and the workloads need to test an application.

pub use http::Method;
pub use http::header::{CONTENT_TYPE, COOKIE, HeaderMap, HeaderName, HeaderValue, SET_COOKIE};

pub use crate::application::Application;
pub use crate::application::ceiling::{Admission, Ceiling, Limiter};
pub use crate::application::client::{BaseUrl, Client, Failure};
pub use crate::application::message::{Reply, ReplyHeaders, Request};
pub use crate::application::redaction::{HIDDEN, Numbers, Redactor};
pub use crate::application::redis_command::{redis_words, word_syntax};
pub use crate::application::setup::{Database, SchemaStep, Several};
pub use crate::application::template::{Syntax, fill, variables};
use crate::net::mask::Mask;
pub use crate::net::pseudonyms::pseudonym;

/// A mask for `secrets` in all their forms, and for any number of `tokens` as they are.
pub fn mask(secrets: &[String], tokens: impl Iterator<Item = String>) -> Mask {
    let mask = Mask::new(secrets);
    mask.add_tokens(tokens);
    mask
}

/// Makes `mask` hide `tokens` too, wherever it is in use.
pub fn add_tokens(mask: &Mask, tokens: impl Iterator<Item = String>) {
    mask.add_tokens(tokens);
}

/// The byte ranges of `text` that `mask` hides.
pub fn secret_places(mask: &Mask, text: &str) -> Vec<std::ops::Range<usize>> {
    mask.places(text)
}
