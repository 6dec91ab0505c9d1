//! Turns a request that a browser has copied as a curl command into the options of a workload.
//!
//! `arguments` derives the request that curl would send. The workload sends the same, except for
//! the values that become `variables`, and for what a warning names.

mod arguments;
mod body;
mod shell;
mod variables;

use itertools::Itertools as _;
use serde_json::{Map, Value};
use system::failure::Misuse;
use text::message::text;

use self::arguments::Sent;
use self::body::{Body, pairs};
use self::variables::{IN_URL, Variables};
use crate::scenario::syntax::regexes::pattern;

/// The headers that describe a browser, its cache or its connection.
const OF_BROWSER: &str = "(?i)^(sec-.*|accept-encoding|accept-language|authority|cache-control|connection|content-length|dnt|host|if-.*|origin|pragma|priority|referer|te|upgrade-.*|user-agent)$";

pub(super) struct Copied {
    pub(super) options: Map<String, Value>,
    /// How the request differs from that of curl, and what the user has to do about it.
    pub(super) warnings: Vec<String>,
}

impl Copied {
    pub(super) fn parse(command: &str) -> Result<Self, Misuse> {
        let Sent { method, path, query, mut headers, body, mut warnings } = Sent::by(command)?;
        let mut variables = Variables::new();

        let query = pairs(&query, &mut variables).iter().map(|pair| &pair.text).join("&");
        let body = body.filter(|text| !text.is_empty()).map(|text| Body::of(&text, &mut variables));
        let body = body.transpose()?;
        let path = path_with_variables(&path, &mut variables);
        let request = if query.is_empty() {
            format!("{method} {path}")
        } else {
            format!("{method} {path}?{query}")
        };

        let of_browser = pattern(OF_BROWSER);
        let left_out = headers
            .extract_if(.., |(name, _)| of_browser.is_match(name))
            .map(|(name, _)| name)
            .join(", ");
        let mut kept = Map::new();
        for (name, value) in headers {
            let is_type = name.eq_ignore_ascii_case("content-type");
            if !is_type || body.as_ref().is_none_or(|body| body.content_type != value) {
                let value = variables.choose(&[&name], &value).unwrap_or(value);
                kept.insert(name, value.into());
            }
        }

        let mut options = Map::from_iter([("request".to_owned(), request.into())]);
        if !kept.is_empty() {
            options.insert("headers".to_owned(), kept.into());
        }
        options.extend(body.map(|body| (body.option.to_owned(), body.value)));

        if !left_out.is_empty() {
            warnings.push(text!("init-headers-left-out", names = left_out));
        }
        warnings.extend(describe(&variables));
        Ok(Self { options, warnings })
    }
}

/// `path` with variables in place of its ids and secrets. Unless a field has named the item, the
/// last number in `path` is taken for it.
fn path_with_variables(path: &str, variables: &mut Variables) -> String {
    let mut segments = Vec::new();
    for segment in path.rsplit('/') {
        // A segment may have parameters, as in `;jsessionid=ID`.
        let mut parts = segment.split(';');
        let name = parts.next().unwrap_or_default();
        let is_item = !variables.has_item() && name.parse::<u64>().is_ok();
        let variable = variables.choose(&[if is_item { "item" } else { IN_URL }], name);

        let mut written = vec![variable.unwrap_or_else(|| variables.literal(name))];
        written
            .extend(parts.flat_map(|parameter| pairs(parameter, variables)).map(|pair| pair.text));
        segments.push(written.join(";"));
    }
    segments.iter().rev().join("/")
}

fn describe(variables: &Variables) -> Vec<String> {
    let mut lines = Vec::new();
    if !variables.replaced.is_empty() {
        lines.push(text!(
            "init-replaced-values",
            names = variables.replaced.iter().unique().join(", ")
        ));
    }
    if !variables.secrets.is_empty() {
        lines.push(text!("init-set-variables", names = variables.secrets.iter().join(", ")));
    }
    if !variables.kept.is_empty() {
        lines.push(text!("init-kept-values", names = variables.kept.iter().join(", ")));
    }
    if !variables.has_item() {
        lines.push(text!("init-name-the-item", variable = "{{item}}"));
    }
    lines
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_formats_of_browsers_give_the_same_request() {
        let expected = json!({ "request": "POST /v/{{item}}?token=${APP_TOKEN}&n=1", "headers": { "Cookie": "${APP_COOKIE}" }, "json": { "userId": "{{user}}", "type": "it's!", "pay": { "password": "${APP_PASSWORD}" } } });
        for lines in [
            [
                r"curl 'https://a.invalid/v/7?token=hush&n=1' \",
                r"  -H 'sec-fetch-mode: cors' -b 'sid=hush' -H 'content-type: application/json' \",
                r#"  --data-raw $'{"userId":3,"type":"it\'s\u0021","pay":{"password":"hush"}}' --compressed"#,
            ],
            [
                r#"curl ^"http://a.invalid/v/7?token=hush^&n=1^" ^"#,
                r#"  -X POST -H ^"Cookie: sid=hush^" -H ^"content-type: application/json^" ^"#,
                r#"  --data-raw ^"^{^\^"userId^\^":3,^\^"type^\^":^\^"it's^!^\^",^\^"pay^\^":^{^\^"password^\^":^\^"1^\^"^}^}^""#,
            ],
        ] {
            assert_eq!(Value::from(Copied::parse(&lines.join("\r\n")).unwrap().options), expected);
        }
    }

    #[test]
    fn a_form_is_decoded_and_other_bodies_are_rejected() {
        let form =
            Copied::parse("curl http://a.invalid/2/buy -d 'goods_id=7&color=%E6%89%8B+1'").unwrap();
        assert_eq!(
            Value::from(form.options),
            json!({ "request": "POST /2/buy", "form": { "goods_id": "{{item}}", "color": "手 1" } })
        );
        for command in [
            "curl 'hush",
            "curl hush",
            "curl http://a.invalid -d '<a b=hush>'",
            "curl http://a.invalid -d @hush",
            "curl http://a.invalid/hush http://b.invalid",
        ] {
            assert!(!Copied::parse(command).err().unwrap().0.contains("hush"));
        }
    }

    #[test]
    fn every_difference_from_curl_has_a_warning() {
        for (arguments, expected) in [
            ("http://a.invalid/7 -L --digest", "-L, --digest"),
            ("http://a.invalid/7 -A bot -H 'Origin: x'", "Origin, User-Agent"),
            ("'http://a.invalid/7?skuId=7&uid=1'", "skuId → {{item}}, uid → {{user}}"),
            ("http://u:hush@a.invalid/7", "APP_AUTHORIZATION"),
            ("'http://a.invalid/7;jsessionid=hush'", "APP_JSESSIONID"),
            (r#"http://a.invalid/7 --json '{"to":{"hush@a.invalid":"x1"}}'"#, "APP_FIELD"),
            ("'http://a.invalid/7?to[hush@a.invalid]=x1' -g", "APP_FIELD"),
            ("http://a.invalid/hush%E5%BC%A0/7", "APP_URL_PART"),
            ("'http://a.invalid/[1-3]'", "several URLs"),
            (r#""http://a.invalid/7?a=$SIZE""#, "shell"),
        ] {
            let Copied { options, warnings } = Copied::parse(&format!("curl {arguments}")).unwrap();
            assert!(warnings.concat().contains(expected), "{arguments}: {warnings:?}");
            assert!(!format!("{options:?}{warnings:?}").contains("hush"), "{options:?}");
        }
    }
}
