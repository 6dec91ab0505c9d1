//! The secret parts of one value: the credentials of a URL, or what is assigned to a name such as
//! `password`.

use std::iter::once;
use std::ops::Range;
use std::sync::LazyLock;

use itertools::Itertools;
use regex::Regex;
use results::stats::intervals::union;
use servers::backends::url_rules::{
    is_jdbc, option_name, split_options, split_scheme, stray_password,
};
use strategies::application::template::variables;
use strategies::net::protocol::{Login, PROTOCOLS, Protocol};

use crate::scenario::syntax::regexes::pattern;

/// The minimum length of a secret that is also searched for in other text. A shorter one would
/// match everywhere.
pub(super) const WORD_MIN: usize = 4;

/// The longest cookie value that counts as a setting, such as `lang=zh`, and not as a secret.
const SETTING_MAX: usize = 5;

/// The length from which a word beside a variable may be a secret.
const LONG_WORD_MIN: usize = 16;

/// Whether `name`, such as `sslKeystorePassword` or `--auth-token`, names a secret itself.
/// `password-file` does not.
pub(crate) fn is_secret_name(name: &str) -> bool {
    const ENDINGS: [&str; 16] = [
        "authorization",
        "cookie",
        "sessionid",
        "password",
        "pasword",
        "passwd",
        "passphrase",
        "pwd",
        "secret",
        "credential",
        "apikey",
        "accesskey",
        "secretkey",
        "requirepass",
        "masterauth",
        "密码",
    ];

    let letters = name.replace(|it: char| !it.is_alphabetic(), "").to_lowercase();
    let stem = letters.strip_suffix('s').unwrap_or(&letters);
    let last = name.rsplit(|it: char| !it.is_alphabetic()).find(|it| !it.is_empty());
    let last = last.unwrap_or_default();
    let last_camel_word = last.rfind(char::is_uppercase).map_or(last, |at| &last[at..]);
    let is_lock_token = ["fenc", "owner", "lock"].iter().any(|it| letters.starts_with(it));

    ENDINGS.iter().any(|it| letters.ends_with(it) || stem.ends_with(it))
        || (letters.ends_with("token") && !is_lock_token)
        || ["pass", "pw", "auth"]
            .iter()
            .any(|it| last.eq_ignore_ascii_case(it) || last_camel_word.eq_ignore_ascii_case(it))
}

/// Whether `value` is a boolean-like word, a relative path or a shell variable. Such a value is not
/// a secret, even under a name like `password`.
pub(super) fn is_harmless(value: &str) -> bool {
    let value = value.trim_matches(['"', '\'']);
    ["", "true", "false", "none", "null", "yes", "no", "on", "off"]
        .contains(&&*value.to_lowercase())
        || ["./", "../", "~/"].iter().any(|it| value.starts_with(it))
        || value.strip_prefix('$').is_some_and(|it| is_variable_name(it) && it == it.to_uppercase())
        || only_labels_variables(value)
        || is_made_of_variables(value)
}

/// Whether `value` is generated for each user, as `t{{user}}` and `lang=zh; sid=s-{{user}}` are. A
/// long word, or a further cookie with a long value, may still be a secret.
fn is_made_of_variables(value: &str) -> bool {
    let has_variable = |text: &str| variables(text).next().is_some();
    let is_setting =
        |cookie: &str| cookie.split_once('=').is_some_and(|(_, value)| value.len() <= SETTING_MAX);
    let mut words = literals(value, 0..value.len())
        .into_iter()
        .flat_map(|part| value[part].split([' ', ';', '=', ':']));
    has_variable(value)
        && !value.contains(":-")
        && value.split(';').all(|part| has_variable(part) || is_setting(part))
        && words.all(|word| word.len() < LONG_WORD_MIN)
}

/// Whether each literal part of `value` only introduces a variable, as in `Bearer {{token}}` and
/// `a=${A}; b=${B}`.
fn only_labels_variables(value: &str) -> bool {
    literals(value, 0..value.len()).into_iter().all(|part| {
        let label = value[part.clone()].trim_start_matches([';', ' ']).strip_suffix([' ', '=']);
        label.is_some_and(|it| is_variable_name(&it.replace('-', "")))
            && ["${", "{{"].iter().any(|it| value[part.end..].starts_with(it))
    })
}

/// Whether `name` has only the characters of an environment variable's name.
pub(crate) fn is_variable_name(name: &str) -> bool {
    name.chars().all(|sign| sign.is_ascii_alphanumeric() || sign == '_')
}

/// The parts of `range` in `text` that are not variable references. The default in
/// `${NAME:-default}` counts as literal text.
pub(super) fn literals(text: &str, range: Range<usize>) -> Vec<Range<usize>> {
    let references = text.match_indices("${").filter_map(|(start, _)| {
        let end = start + text[start..].find('}')?;
        let inner = &text[start + 2..end];
        let (name, default) = inner.split_once(":-").unwrap_or((inner, ""));
        is_variable_name(name).then(|| [start..end - default.len(), end..end + 1])
    });
    let placeholders = text.match_indices("{{").filter_map(|(start, _)| {
        let name = variables(&text[start..]).next()?;
        let end = start + text[start..].find("}}")?;
        (text[start + 2..end].trim() == name).then_some(start..end + 2)
    });

    let mut parts = Vec::new();
    let mut from = range.start;
    for syntax in references.flatten().chain(placeholders).sorted_by_key(|it| it.start) {
        parts.push(from..syntax.start.min(range.end));
        from = from.max(syntax.end);
    }
    parts.push(from..range.end);
    parts.retain(|it| !it.is_empty());
    parts
}

/// The secrets in the address of a backend: its credentials, which end at the last `@` before its
/// options, secret options, and a password that no host follows.
pub(super) fn in_address(text: &str) -> Vec<Range<usize>> {
    let mut found = [assigned(text, false), in_options(text), without_host(text)].concat();
    let (without_options, _) = split_options(text);
    let Some(at) = without_options.rfind('@') else { return found };

    // The credentials begin after `${NAME:-`, if the address is a default, and after the scheme.
    let reference = text[..at].strip_prefix("${").filter(|it| !it.contains('}'));
    let mut begin = match reference.and_then(|it| it.find(":-")) {
        Some(name_length) => "${".len() + name_length + ":-".len(),
        None => 0,
    };
    if let Some((scheme, _)) = text[begin..at].split_once("://")
        && (!scheme.contains(':') || is_jdbc(scheme))
    {
        begin += scheme.len() + "://".len();
    }

    let names_user = |it: &&Protocol| it.login == Login::Encoded && text.starts_with(it.scheme());
    match password(text, begin..at) {
        // The `@` is in the path of a Unix socket.
        _ if text[begin..].starts_with('/') => {}
        Some(secret) => found.extend(secret),
        None if PROTOCOLS.iter().any(names_user) => {}
        None if is_jdbc(text) || text[at..].starts_with("@tcp(") => {}
        // Some Redis clients read a single word as the password.
        None => found.extend(literals(text, begin..at)),
    }
    found
}

/// The values of the secret options of an address, whatever they look like. An `&` belongs to the
/// value unless another option follows it.
fn in_options(text: &str) -> Vec<Range<usize>> {
    let values = text.match_indices('=').filter_map(|(at, _)| {
        let start = text[..at].rfind(['?', '&', ';', ' '])?;
        let name = &text[start + 1..at];
        let value = &text[at + 1..];
        let separator = if text[start..].starts_with(' ') { ' ' } else { '&' };
        let mut ends = value.match_indices(separator).map(|(end, _)| end);
        let end =
            ends.find(|end| option_name(value[end + 1..].trim_start_matches("amp;")).is_some());
        is_secret_name(name).then(|| at + 1..at + 1 + end.unwrap_or(value.len()))
    });
    values.flat_map(|value| literals(text, value)).collect()
}

/// The rest of an address that has something other than a port after a colon, as in
/// `mysql://user:password/database`. Nothing shows where such a password ends.
fn without_host(text: &str) -> Vec<Range<usize>> {
    // In `plain`, a variable is replaced by its default, or else by a valid port. `offsets` maps
    // each byte of `plain` to its position in `text`.
    let mut plain = String::new();
    let mut offsets = Vec::new();
    let mut from = 0;
    for part in literals(text, 0..text.len()).into_iter().chain(once(text.len()..text.len())) {
        if text[from..part.start].contains("${") && text[from..part.start].ends_with('}') {
            plain.push('1');
            offsets.push(from);
        }
        plain.push_str(&text[part.clone()]);
        from = part.end;
        offsets.extend(part);
    }

    let url = split_options(plain.trim_start()).0;
    let servers = split_scheme(url).1.rsplit('@').next().unwrap_or_default();
    // Go writes `tcp(host:port)`.
    let enclosed = servers.split_once('(').filter(|(network, _)| !network.contains([':', '/']));
    let servers = enclosed.map_or(servers, |(_, rest)| rest);
    let hosts = enclosed.and(servers.split(')').next()).unwrap_or(servers);

    let begin = plain.len() - plain.trim_start().len() + url.len() - servers.len();
    let start = stray_password(hosts).and_then(|at| offsets.get(begin + at));
    start.map_or_default(|start| literals(text, *start..text.len()))
}

/// Like `without_host`, for the URL in the word of `text` that starts at `offset`.
pub(super) fn url_without_host(text: &str, offset: usize) -> Vec<Range<usize>> {
    let word = text[offset..].split(char::is_whitespace).next().unwrap_or_default();
    let begin = word.find("://").map_or(0, |at| at + 3);
    let is_punctuation =
        |sign| "\"'`,;.:)]".contains(sign) || (sign == '}' && !word.contains("${"));
    let url = word[begin..].trim_end_matches(is_punctuation);
    let shifted = |part: Range<usize>| offset + begin + part.start..offset + begin + part.end;
    without_host(url).into_iter().map(shifted).collect()
}

/// The secrets in text that is not a backend address. If `colon` is set, `name:value` counts as an
/// assignment anywhere, not only after a space or a quote.
pub(super) fn in_text(text: &str, colon: bool) -> Vec<Range<usize>> {
    let mut found = assigned(text, colon);
    let mut offset = 0;
    for word in text.split_inclusive(char::is_whitespace) {
        if let Some(login) = login_in(word) {
            found.extend(
                password(text, offset + login.start..offset + login.end).unwrap_or_default(),
            );
        }
        // In a comment, an address may have been commented out.
        if colon && word.contains("://") {
            found.extend(url_without_host(text, offset));
        }
        offset += word.len();
    }
    found
}

/// The range before the last `@` of `word`, if that looks like the login of a server: it follows a
/// scheme, or the host has a port.
fn login_in(word: &str) -> Option<Range<usize>> {
    let (before, host) = word.rsplit_once('@')?;
    let has_port = host.split(':').nth(1).is_some_and(|it| it.starts_with(char::is_numeric));
    let begin = match before.find("://") {
        Some(scheme_length) => scheme_length + "://".len(),
        // Skip the name of a flag, as in `--server=user:password@host:1`.
        None if has_port && !host.starts_with("sha256:") => {
            before.split(':').next().and_then(|it| it.rfind('=')).map_or(0, |at| at + 1)
        }
        None => return None,
    };

    // In `https://host:80/path/@name`, the `@` belongs to the path, not to a login.
    let (user, rest) = before[begin..].split_once(':').unwrap_or_default();
    let is_login = !user.contains('/')
        && rest.split_once('/').is_none_or(|(port, _)| port.parse::<u16>().is_err());
    is_login.then_some(begin..before.len())
}

/// The ranges to mask in `user:password`; `None` if there is no colon. If neither part has a
/// variable, the user is masked too.
fn password(text: &str, login: Range<usize>) -> Option<Vec<Range<usize>>> {
    let parts = literals(text, login.clone());
    let colon = parts.iter().find_map(|it| Some(it.start + text[it.clone()].find(':')?))?;
    let secret = literals(text, colon + 1..login.end);
    Some(if !secret.is_empty() && parts.first() == Some(&login) { parts } else { secret })
}

/// Whether `text` begins with the value of a field that has nothing but variables. The field is one
/// of a form, unless it `is_json`.
fn is_field_of_variables(text: &str, is_json: bool) -> bool {
    const VARIABLE: &str = r"(?:Bearer |Basic )?(?:\$\{\w+\}|\{\{\w+\}\})";
    static OF_FORM: LazyLock<Regex> = LazyLock::new(|| pattern(&format!(r"^{VARIABLE}&[^\s&=]+=")));
    /// The name of an inner field, a value that is no secret, or a sign.
    static JSON_TOKEN: LazyLock<Regex> = LazyLock::new(|| {
        pattern(&format!(
            r#"^\s*("[^"]*"\s*:|"{VARIABLE}"|{VARIABLE}|""|true|false|null|[\[\]{{}},])"#
        ))
    });

    if !is_json {
        return OF_FORM.is_match(text);
    }

    let mut rest = text;
    let mut depth = 0;
    while let Some(found) = JSON_TOKEN.captures(rest) {
        match &found[1] {
            "{" | "[" => depth += 1,
            "}" | "]" => depth -= 1,
            _ => {}
        }
        rest = &rest[found[0].len()..];
        if depth <= 0 {
            return rest.trim_start().starts_with([',', '}']);
        }
    }
    false
}

/// The ranges of the values assigned to secret names, as in `password=x`, `--password x` and
/// `"password": "x"`.
fn assigned(text: &str, colon: bool) -> Vec<Range<usize>> {
    let mut found = Vec::new();
    let mut offset = 0;
    let ends_name = |it: char| !it.is_alphanumeric() && !"-_.".contains(it);
    for piece in text.split_inclusive(ends_name) {
        let before = &text[..offset];
        let name = piece.trim_end_matches(ends_name);
        let behind = &text[offset + name.len()..];
        offset += piece.len();
        if !is_secret_name(name) || before.ends_with("${") {
            continue;
        }

        // Unless `colon` is set, a colon is an assignment only if the name follows a space or a
        // quote. Elsewhere it separates a host from its port, or the parts of a key.
        let colon_assigns = colon || before.ends_with([' ', '"', '\'']);
        let Some(value) = value_after(name, behind, colon_assigns) else { continue };
        if is_field_of_variables(value, behind.starts_with('"')) {
            continue;
        }

        // In a query, the value ends at the next option. Elsewhere all the rest may belong to it.
        let word = value.split_whitespace().next().unwrap_or_default();
        let length = if before.ends_with(['?', '&']) {
            value.find('&').unwrap_or(value.len())
        } else {
            value.len()
        };
        let bare = word[..word.len().min(length)].trim_matches(['"', '\'', ',']);
        if !is_harmless(bare) && !literals(bare, 0..bare.len()).is_empty() {
            let begin = text.len() - value.len();
            found.extend(literals(text, begin..begin + length));
        }
    }
    found
}

/// The text from the value of `name` on, if `behind`, which follows the name, assigns one.
fn value_after<'t>(name: &str, behind: &'t str, colon_assigns: bool) -> Option<&'t str> {
    let rest = behind.trim_start_matches(['"', '\'', ' ']);
    if let Some(value) = rest.strip_prefix('=') {
        return Some(value.trim_start());
    }
    if colon_assigns && let Some(value) = rest.strip_prefix([':', '：']) {
        return Some(value.trim_start());
    }

    let is_flag = name.starts_with('-') && behind.starts_with(' ') && !rest.starts_with('-');
    is_flag.then(|| behind.trim_start())
}

/// Sorts the ranges in `found` and merges those that overlap.
pub(super) fn merged(found: Vec<Range<usize>>) -> Vec<Range<usize>> {
    let places = found.into_iter().filter(|it| !it.is_empty()).map(|it| (it.start, it.end));
    union(places.sorted()).map(|(start, end)| start..end).collect()
}

/// `text` with each range in `places` replaced by the result of `by`. The ranges must be sorted and
/// disjoint.
pub(super) fn replaced(text: &str, places: &[Range<usize>], by: impl Fn(&str) -> String) -> String {
    let mut clean = String::with_capacity(text.len());
    let mut from = 0;
    for place in places {
        clean.push_str(&text[from..place.start]);
        clean.push_str(&by(&text[place.clone()]));
        from = place.end;
    }
    clean + &text[from..]
}
