//! The name of a key without the words that look like ids.

use std::borrow::Cow;
use std::net::Ipv6Addr;

use itertools::Itertools as _;

pub(super) const ID: &str = "{id}";
/// The signs between the parts of a name. An id ends with its part.
const ENDS: [char; 3] = [':', '{', '}'];
/// The signs between the words of a name.
pub(super) const SEPARATORS: [char; 11] = ['@', ':', '{', '}', '_', '-', '.', '/', '|', '#', ' '];
/// Stands for an id in a shape, where braces are hash tags.
pub(super) const MASK: char = '\0';

/// The most bytes of a name that a shape keeps.
const NAME_MAX: usize = 200;
/// This many letters from a to f are the start of a hash.
const HASH_MIN: usize = 8;
/// This many letters that nobody could pronounce are a token.
const TOKEN_MIN: usize = 16;
/// This many letters before a number are a word, as in `order42`.
const WORD_MIN: usize = 4;
/// The colons of an IPv6 address that omits no group, and its most parts, as in `1:2:3:4:5:6:7::`.
const COLONS: usize = 7;
const PARTS_MAX: usize = 9;

/// `name` with [`MASK`] from the first id of each part to the end of that part.
pub(super) fn shape(name: &str) -> String {
    if name.len() > NAME_MAX {
        return first_word(&shape(&name[..name.floor_char_boundary(NAME_MAX)]));
    }

    let mut shape = String::new();
    for part in without_address(name).split_inclusive(ENDS) {
        let (part, end) = part.split_at(part.trim_end_matches(ENDS).len());
        let is_mail = part.rfind('@').is_some_and(|at| at > 0);
        for word in part.split_inclusive(SEPARATORS) {
            let letters = word.trim_end_matches(SEPARATORS);
            let stem = letters.trim_end_matches(|sign: char| sign.is_ascii_digit());
            if !is_mail && is_word(letters) {
                shape.push_str(word);
                continue;
            }
            if !is_mail && is_word(stem) && stem.len() >= WORD_MIN && !is_hex(stem) {
                shape.push_str(stem);
            }
            shape.push(MASK);
            break;
        }
        shape.push_str(end);
    }
    shape
}

fn is_word(text: &str) -> bool {
    let is_hash = text.len() >= HASH_MIN && is_hex(text);
    !is_hash && !is_token(text) && text.chars().all(char::is_alphabetic)
}

fn is_hex(text: &str) -> bool {
    text.chars().all(|sign| sign.is_ascii_hexdigit())
}

fn is_token(text: &str) -> bool {
    let cases = || text.bytes().map(|letter| letter.is_ascii_uppercase()).dedup().count();
    let vowels = || text.bytes().filter(|letter| b"aeiouAEIOU".contains(letter)).count();
    let length = text.len();
    length >= TOKEN_MIN && text.is_ascii() && (5 * cases() > 2 * length || 4 * vowels() < length)
}

/// A pattern that has only the first word of `shape`, if there are several.
pub(super) fn first_word(shape: &str) -> String {
    format!("{}*", shape.find(SEPARATORS).map_or("", |end| &shape[..=end]))
}

/// `name` with a digit in place of its IPv6 address, which is one id although it has colons.
pub(super) fn without_address(name: &str) -> Cow<'_, str> {
    if !name.contains("::") && name.matches(':').count() < COLONS {
        return name.into();
    }

    let parts: Vec<&str> = name.split(':').collect();
    for start in 0..parts.len() {
        let mut ends = (start + 1..=parts.len().min(start + PARTS_MAX)).rev();
        if let Some(end) = ends.find(|end| is_address(&parts[start..*end].join(":"))) {
            return [&parts[..start], &["0"], &parts[end..]].concat().join(":").into();
        }
    }
    name.into()
}

/// A name of Spring's cache, such as `feed::12`, has the form of an address, but of none that is in use.
fn is_address(text: &str) -> bool {
    text.parse().is_ok_and(|address: Ipv6Addr| {
        let is_global = address.segments()[0] >> 13 == 1;
        let is_local = address.is_unique_local() || address.is_unicast_link_local();
        is_global || is_local || address.is_loopback() || address.to_ipv4_mapped().is_some()
    })
}
