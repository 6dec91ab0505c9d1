//! Preserves the exact digits of decimals in the free-form `options` of a driver (an external
//! process that runs a lock). `3.20` may be a version number, which a float would turn into `3.2`.

use serde_json::Value;
use text::message::{Message, message};

use crate::scenario::syntax::yaml::{Node, Scalar, Shape};

/// For each decimal in `block` that would lose digits, stores its text in `json` and lists its JSON
/// pointer under `numbers`. The driver receives it as a number with exactly these digits.
pub(crate) fn keep(block: &Node, json: &mut Value) {
    let found = block.get("options").map_or_default(decimals);
    let mut numbers = Vec::new();
    for (pointer, text) in found {
        if let Some(value) = json.pointer_mut(&format!("/options{pointer}")) {
            *value = text.into();
            numbers.push(pointer);
        }
    }

    if !numbers.is_empty() {
        json["numbers"] = numbers.into();
    }
}

/// A warning for each decimal that [`keep`] listed, because the driver's JSON parser may still drop
/// its digits.
pub(crate) fn warnings(json: &Value) -> impl Iterator<Item = Message> {
    json["numbers"].as_array().into_iter().flatten().filter_map(|pointer| {
        let pointer = pointer.as_str()?;
        let text = json["options"].pointer(pointer)?.as_str()?;
        let name = pointer.get(1..)?;
        let number = text.parse::<f64>().ok()?;
        Some(message!("driver-option-loses-digits", name, text, number))
    })
}

/// The JSON pointer and the text of each decimal in and below `node` that would lose digits.
fn decimals(node: &Node) -> Vec<(String, &str)> {
    let children: Vec<(String, &Node)> = match &node.shape {
        Shape::Scalar(scalar) if loses_digits(scalar) => {
            return vec![(String::new(), &scalar.text)];
        }
        Shape::Scalar(_) => Vec::new(),
        Shape::List(items) => {
            items.iter().enumerate().map(|(index, item)| (index.to_string(), item)).collect()
        }
        Shape::Map(pairs) => {
            let step = |key: &str| key.replace('~', "~0").replace('/', "~1");
            pairs.iter().map(|pair| (step(&pair.key), &pair.value)).collect()
        }
    };

    let below = children.into_iter().flat_map(|(step, child)| {
        decimals(child).into_iter().map(move |(rest, text)| (format!("/{step}{rest}"), text))
    });
    below.collect()
}

fn loses_digits(Scalar { text, plain }: &Scalar) -> bool {
    let digits = |part: &str| !part.is_empty() && part.bytes().all(|it| it.is_ascii_digit());
    let parts = text.strip_prefix('-').unwrap_or(text).split_once('.');
    *plain
        && parts.is_some_and(|(whole, fraction)| digits(whole) && digits(fraction))
        && text.parse::<f64>().is_ok_and(|number| {
            ![number.to_string(), Value::from(number).to_string()].contains(text)
        })
}
