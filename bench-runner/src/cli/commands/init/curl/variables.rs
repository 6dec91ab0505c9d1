//! Chooses the values of a copied request that become variables: the item, the user, ids of
//! requests, and whatever is not known to be harmless. A card, a code or an address can have any
//! name, so only the values of an allow-list are written into the scenario.

use std::collections::BTreeSet;

use itertools::Itertools as _;
use regex::Regex;
use strategies::net::address::decode;

use crate::scenario::syntax::regexes::pattern;
use crate::scenario::syntax::secrets::is_secret_name;

const ITEM: &str =
    "(?i)^(item|goods?|product|sku|voucher|coupon|seckill|ticket|activity)[-_]?(id|no)?$";
const USER: &str = "(?i)^(x-)?((user|member|customer|buyer|person)[-_]?(id)?|uid)$";
const SECRET: &str = "(?i)auth|token|session|[cx]srf|sign(ature)?$|key$|ticket$|^sid$|jwt";
const UUID: &str = "(?i)idempoten|request[-_]?id|nonce";

/// The fields and headers that describe the goods or the client, and not the person.
const HARMLESS: &str = "(?i)^(x-)?(accept|content-type|requested-with|(app|api|client)?[-_]?version|\
    channel|colou?r|currency|lang(uage)?|locale|mode|platform|size|source|(order|pay(ment)?)?[-_]?type)$";

/// The fields whose value is harmless if it is a short number.
const QUANTITY: &str = "(?i)^(buy|total)?[-_]?(amount|count|num|price|qty|quantity|seat)$";

/// The name that stands for a segment of the path, or for a part of the query without a value.
pub(super) const IN_URL: &str = "url part";

/// The name that stands for a field whose own name is data.
pub(super) const OF_DATA: &str = "field";

pub(super) struct Variables {
    /// The value that stands for the item. Another id, such as that of a coupon, stays as it is.
    item: Option<String>,
    /// The fields whose values were replaced by a variable of lockbench, as `NAME → VARIABLE`.
    pub(super) replaced: Vec<String>,
    /// The environment variables that have taken the place of values that may be private.
    pub(super) secrets: BTreeSet<String>,
    /// The fields whose values stay as they are.
    pub(super) kept: BTreeSet<String>,
    names: Names,
}

struct Names {
    item: Regex,
    user: Regex,
    secret: Regex,
    uuid: Regex,
    harmless: Regex,
    quantity: Regex,
    /// A number too short for a card or a phone.
    short_number: Regex,
    /// A part of a URL that names an endpoint, such as `v2` or `buy.do`.
    endpoint: Regex,
    /// The name of a field in a program, or a short index.
    identifier: Regex,
    /// A long word, which is a secret if it has digits too.
    opaque: Regex,
    /// Text that a scenario would read as an environment variable.
    reference: Regex,
}

impl Variables {
    pub(super) fn new() -> Self {
        let names = Names {
            item: pattern(ITEM),
            user: pattern(USER),
            secret: pattern(SECRET),
            uuid: pattern(UUID),
            harmless: pattern(HARMLESS),
            quantity: pattern(QUANTITY),
            short_number: pattern(r"^-?[0-9]{1,7}(\.[0-9]+)?$"),
            endpoint: pattern("^([[:ascii:]--[0-9@]]*[0-9]){0,2}[[:ascii:]--[0-9@]]*$"),
            identifier: pattern(r"^([[:alpha:]_$.:-]*[0-9]){0,3}[[:alpha:]_$.:-]*$"),
            opaque: pattern("[[:word:]+=-]{20,}"),
            reference: pattern(r"\$\{[[:word:]]+\}"),
        };
        Self {
            item: None,
            replaced: Vec::new(),
            secrets: BTreeSet::new(),
            kept: BTreeSet::new(),
            names,
        }
    }

    pub(super) const fn has_item(&self) -> bool {
        self.item.is_some()
    }

    /// Escapes each `${NAME}` in `text`, a part of a path or a body, so that it is not read as an
    /// environment variable.
    pub(super) fn literal(&self, text: &str) -> String {
        self.names.reference.replace_all(text, "$$$0").into_owned()
    }

    /// The variable that takes the place of `value`, if any. `path` has the name of its field,
    /// after those of the fields around it.
    pub(super) fn choose(&mut self, path: &[&str], value: &str) -> Option<String> {
        if value.is_empty() {
            return None;
        }
        let name = path.last().copied().unwrap_or("body");
        // An id of 0 stands for no item.
        let is_id = value.parse::<u64>().is_ok_and(|number| number > 0);

        let variable = if is_id && self.names.item.is_match(name) {
            if self.item.get_or_insert_with(|| value.to_owned()) != value {
                self.kept.insert(name.to_owned());
                return None;
            }
            "{{item}}"
        } else if self.names.user.is_match(name) {
            "{{user}}"
        } else if self.names.uuid.is_match(name) {
            "{{uuid}}"
        } else {
            return self.secret(path, value);
        };
        self.replaced.push(format!("{name} → {variable}"));
        Some(variable.to_owned())
    }

    /// The variable that takes the place of the `name` of a field, if that is data, as in a map by e-mail
    /// address.
    pub(super) fn for_name(&mut self, name: &str) -> Option<String> {
        let is_identifier = |part: &str| self.names.identifier.is_match(part);
        if name.split(['[', ']']).all(is_identifier) {
            return None;
        }
        self.secret(&[OF_DATA], name)
    }

    /// Whether `value` says nothing about a person, in the field `name`. One digit never does.
    fn is_harmless(&self, name: &str, value: &str) -> bool {
        let Names { harmless, quantity, short_number, endpoint, .. } = &self.names;
        matches!(value.as_bytes(), [b'0'..=b'9'])
            || harmless.is_match(name)
            || quantity.is_match(name) && short_number.is_match(value)
            || name == IN_URL && endpoint.is_match(&decode(value))
    }

    /// The environment variable that takes the place of `value`, unless that is harmless.
    fn secret(&mut self, path: &[&str], value: &str) -> Option<String> {
        let names_secret = |name: &&str| is_secret_name(name) || self.names.secret.is_match(name);
        let has_digits =
            |word: regex::Match<'_>| word.as_str().matches(char::is_numeric).count() > 2;
        // Everything within a field such as `token` is a secret too.
        let secret_field = path.iter().position(names_secret);
        let name = path.last().copied().unwrap_or("body");
        let is_opaque = self.names.opaque.find_iter(value).any(has_digits);
        if secret_field.is_none() && !is_opaque && self.is_harmless(name, value) {
            self.kept.extend((name != IN_URL).then(|| name.to_owned()));
            return None;
        }

        let first = secret_field.unwrap_or(path.len().saturating_sub(1));
        let words = ["APP"].iter().chain(&path[first..]).join("_").to_uppercase();
        let mut variable = words.replace(|sign: char| !sign.is_ascii_alphanumeric(), "_");
        if self.secrets.contains(&variable) {
            variable = format!("{variable}_{}", self.secrets.len());
        }
        let scheme = ["Bearer ", "Basic "].into_iter().find(|scheme| value.starts_with(scheme));
        let reference = format!("{}${{{variable}}}", scheme.unwrap_or_default());
        self.secrets.insert(variable);
        Some(reference)
    }
}
