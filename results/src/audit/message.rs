//! The sentences of an audit. They are saved as a code with values, so that a saved run can be
//! shown in either language.

use std::fmt::Display;

use itertools::Itertools as _;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::text::lang::Lang;

/// Declares `Code`, with the English and the Chinese text of each. `{0}` is the first value.
macro_rules! codes {
    ($($code:ident: $en:literal, $zh:literal;)+) => {
        /// Identifies a sentence.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(rename_all = "kebab-case")]
        #[non_exhaustive]
        pub enum Code {
            $(#[doc = $en] $code,)+
        }

        const TEXTS: &[(&str, &str)] = &[$(($en, $zh)),+];
    };
}

codes! {
    // Remarks in timelines.
    Repeated: "{0} more times", "又重复了 {0} 次";
    Omitted: "{0} steps are not shown", "省略了 {0} 步";
    RequestHeld: "the proxy holds back this request", "代理扣住此请求";
    ReplyHeld: "the proxy holds back the reply", "代理扣住其响应";
    RequestLost: "the request is lost, and the connection is reset", "请求丢失，连接被重置";
    ReplyLost: "the reply is lost, and the connection is reset", "响应丢失，连接被重置";
    RequestRejected: "the server rejects this request", "服务器拒绝此请求";
    Crashed: "the client crashes before this request leaves", "客户端在此请求发出前崩溃";
    Delivered: "the proxy delivers what it held back", "代理投递被扣住的数据";

    // The contended load.
    LoadViolated: "the load had {0} violations of {1}", "负载中出现 {0} 次 {1} 违规";
    LoadUndecided: "the load has no verdict", "负载没有得出判定";
}

impl Code {
    /// The message with these values.
    pub fn with(self, values: impl IntoIterator<Item = impl Display>) -> Message {
        Message { code: self, values: values.into_iter().map(|it| it.to_string()).collect() }
    }
}

impl From<Code> for Message {
    fn from(code: Code) -> Self {
        Self { code, values: Vec::new() }
    }
}

/// A sentence, without a full stop.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "AuditMessage")]
#[non_exhaustive]
pub struct Message {
    /// Identifies the sentence.
    #[schemars(with = "String")]
    pub code: Code,
    /// Its names, numbers and quoted errors.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub values: Vec<String>,
}

impl Message {
    /// The sentence in `lang`.
    pub fn text(&self, lang: Lang) -> String {
        let (en, zh) = TEXTS[self.code as usize];
        // Odd parts are the numbers between braces. Values are not searched for braces.
        let parts = lang.pick(en, zh).split(['{', '}']).enumerate();
        let value = |part: &str| self.values.get(part.parse::<usize>().ok()?).map(String::as_str);
        parts.map(|(n, part)| if n % 2 == 0 { part } else { value(part).unwrap_or("?") }).collect()
    }
}

/// `messages` as a paragraph.
pub(crate) fn sentences(messages: &[Message], lang: Lang) -> String {
    let sentence = |message: &Message| {
        let mut text = message.text(lang);
        if let Some(first) = text.get_mut(..1) {
            first.make_ascii_uppercase();
        }
        text + lang.pick(".", "。")
    };
    messages.iter().map(sentence).join(lang.pick(" ", ""))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_languages_use_the_same_values() {
        let places =
            |text: &'static str| text.split(['{', '}']).skip(1).step_by(2).sorted().dedup();
        for (en, zh) in TEXTS {
            assert!(places(en).eq(places(zh)) && !zh.is_ascii(), "{en}");
        }
    }

    #[test]
    fn braces_in_a_value_stay_text() {
        let messages = [Code::LoadViolated.with(["{1}", "leak"]), Code::LoadUndecided.into()];
        let expected = "The load had {1} violations of leak. The load has no verdict.";
        assert_eq!(sentences(&messages, Lang::En), expected);
    }
}
