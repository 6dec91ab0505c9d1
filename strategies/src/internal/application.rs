//! What the controller and the workloads need to test an application.

pub use hyper::Method;
pub use hyper::header::{CONTENT_LENGTH, CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue};

pub use crate::application::Application;
pub use crate::application::ceiling::{Admission, Ceiling, Limiter};
pub use crate::application::client::{BaseUrl, Client, Failure, Reply, Request};
pub use crate::application::redis_command::{redis_words, word_syntax};
pub use crate::application::setup::{Database, SchemaStep, Several};
pub use crate::application::template::{Syntax, fill, variables};
use crate::net::mask::Mask;

/// A mask for `secrets` in all their forms, and for any number of `tokens` as they are.
pub fn mask(secrets: &[String], tokens: impl Iterator<Item = String>) -> Mask {
    Mask::new(secrets).with_tokens(tokens)
}
