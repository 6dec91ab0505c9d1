//! Finds the Redisson settings in a `redisson.yml`, or in a Spring `application.yml` or
//! `application.properties`, and checks all that does not depend on the version of Redisson.
//!
//! No message quotes a value of the settings, because it may be a secret.

mod document;
mod placeholders;
mod properties;
mod sections;
mod spring;

use std::collections::BTreeMap;

use strategies::strategy::BackendKind;

pub(crate) use self::document::Problem;
use self::document::{OTHER_FILE, line_at, parse};
use self::placeholders::resolve;
pub(crate) use self::properties::is_properties;
use self::sections::{Section, section};
use crate::scenario::backends::WantedBackends;
use crate::scenario::backends::addresses::Environment;

/// The names and values in each document of a Spring file; none if it is malformed.
pub(crate) fn spring_properties(
    path: &str,
    text: &str,
) -> impl Iterator<Item = BTreeMap<String, String>> + use<> {
    let documents = spring::documents(path, text).ok().flatten().unwrap_or_default();
    documents.into_iter().map(|document| {
        document.into_iter().map(|property| (property.name, property.value)).collect()
    })
}

/// The Redisson settings of a file.
pub(super) struct Settings {
    /// Redisson's own YAML, with its placeholders resolved. Each key is on the same line as in the
    /// file, so that the driver can name it.
    pub(super) text: String,
    section: Option<Section>,
}

impl Settings {
    /// Reads `text`, the contents of the file at `path`.
    pub(super) fn read(
        path: &str,
        text: &str,
        environment: Environment<'_>,
    ) -> Result<Self, Problem> {
        let text = text.replace("\r\n", "\n").replace('\r', "\n");
        // Redisson resolves placeholders before it parses a file, and Spring afterwards.
        let text = match spring::documents(path, &text)? {
            Some(documents) => spring::block(&documents, environment)?,
            None => resolve(&text, environment, None),
        };

        let section = match &parse(&text)?[..] {
            [] => return Err(Problem::of_file("no Redisson settings", OTHER_FILE)),
            [root] => section(root, &text)?,
            [_, second, ..] => {
                let line = line_at(&text, second.place.start);
                let remedy = "keep one Redisson configuration in the file";
                return Err(Problem::at(line, "a second YAML document", remedy));
            }
        };
        Ok(Self { text, section })
    }

    /// Checks that the server section is that of the backend `kind` of `backends`.
    pub(super) fn fit(&self, kind: BackendKind, backends: &WantedBackends) -> Result<(), Problem> {
        self.section.as_ref().map_or(Ok(()), |section| section.fit(kind, backends))
    }
}

#[cfg(test)]
mod tests;
