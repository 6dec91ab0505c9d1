//! Sends the requests of buyers, and reads the replies.

use std::borrow::Cow;
use std::net::Ipv4Addr;
use std::num::NonZeroU32;
use std::time::Duration;

use results::history::event::Outcome;
use results::internal::http::HttpRequest;
use results::text::message::text;
use serde_json::Value;
use strategies::driver::secrets::Mask;
use strategies::internal::application::{
    Admission, Client, Failure, Limiter, Reply, Request, add_tokens, mask,
};

use super::briefing::Briefing;
use super::request::Template;
use super::rules::Rules;
use super::steps::{Step, possible_tokens};
use super::users::{USER, UserSession, Users};
use super::versioning::{VERSION, Versioning};

/// The most characters that are shown of a body, and the most bytes that they are taken from.
const SHOWN_MAX: usize = 200;
const SCANNED_MAX: usize = 16 << 10;

/// Fields that differ in every error reply, and would keep equal errors from being counted as one.
const VOLATILE: [&str; 6] = ["timestamp", "time", "path", "trace", "traceId", "requestId"];

/// A client of the application for one thread.
pub struct Sender {
    client: Client,
    limiter: Option<Limiter>,
    template: Template,
    login: Vec<Step>,
    rules: Rules,
    versioning: Option<Versioning>,
    mask: Mask,
}

/// The requests of a workload, and the rules for their replies.
pub(super) struct Requests {
    pub(super) template: Template,
    pub(super) login: Vec<Step>,
    pub(super) rules: Rules,
    pub(super) versioning: Option<Versioning>,
}

/// The result of one request.
#[derive(Debug, Clone)]
pub struct Answer {
    /// The reply, or why there is none.
    pub reply: Result<Reply, Failure>,
    /// The options whose rules the reply matches.
    pub matched: Vec<&'static str>,
    /// `Unknown` unless exactly one matches, or nothing was sent.
    pub outcome: Outcome,
    /// The version that a cache has served.
    pub version: Option<NonZeroU32>,
}

/// Why a user could not log in, without secrets.
#[derive(Debug, thiserror::Error)]
#[error("{description}")]
pub struct LoginFailure {
    description: String,
    /// See [`Answer::is_unavailable`].
    pub is_unavailable: bool,
}

fn filled(
    template: &Template,
    item: u64,
    users: &Users,
    buyer: u32,
    session: &UserSession,
) -> Result<Request, Failure> {
    template.fill(item, &session.cookie_header(), |name| {
        session.captured.get(name).map_or_else(|| users.value(buyer, name), Cow::from)
    })
}

impl Answer {
    /// Whether an instance that is still starting could have caused it.
    pub fn is_unavailable(&self) -> bool {
        self.reply.as_ref().map_or_else(Failure::may_pass, |reply| reply.status >= 500)
    }
}

impl Sender {
    pub(super) fn new(
        Requests { mut template, mut login, rules, mut versioning }: Requests,
        briefing: &Briefing,
        timeout: Duration,
    ) -> Result<Self, String> {
        let Briefing { urls, ca, ceiling, expanded, secrets, users, .. } = briefing;
        template.expand(expanded);
        for step in
            login.iter_mut().chain(versioning.as_mut().map(|versioning| &mut versioning.update))
        {
            step.template.expand(expanded);
        }
        let client = Client::new(urls, ca.as_deref(), timeout)?;
        let limiter =
            ceiling.map(|ceiling| Limiter::new(ceiling, urls.len(), !briefing.is_open_loop));
        Ok(Self {
            client,
            limiter,
            template,
            login,
            rules,
            versioning,
            mask: mask(secrets, users.secrets()),
        })
    }

    /// The `wanted` request of one of `users`, for the item with this number.
    pub fn request(
        &self,
        item: u64,
        users: &Users,
        wanted: &HttpRequest,
    ) -> Result<Request, Failure> {
        let none = UserSession::default();
        filled(
            &self.template,
            item,
            users,
            wanted.buyer,
            users.session(wanted.buyer, wanted.instance).unwrap_or(&none),
        )
    }

    /// Like [`Self::request`], for the `update` that writes `version`; `None` if there is none.
    pub fn update(
        &self,
        item: u64,
        users: &Users,
        wanted: &HttpRequest,
        version: u32,
    ) -> Option<Result<Request, Failure>> {
        let mut session = users.session(wanted.buyer, wanted.instance).cloned().unwrap_or_default();
        session.captured.insert(VERSION.to_owned(), version.to_string());
        Some(filled(
            &self.versioning.as_ref()?.update.template,
            item,
            users,
            wanted.buyer,
            &session,
        ))
    }

    /// Whether `answer` confirms an update.
    pub fn acknowledges(&self, answer: &Answer) -> bool {
        self.versioning
            .as_ref()
            .zip(answer.reply.as_ref().ok())
            .is_some_and(|(versioning, reply)| versioning.update.accepts(reply))
    }

    /// See [`Client::connect_from`].
    pub fn connect_from(&self, source: Option<Ipv4Addr>) {
        self.client.connect_from(source);
    }

    /// Sends the requests of `login` for `buyer`. All secrets in their replies are added to the `shared` mask.
    pub async fn log_in(
        &self,
        users: &Users,
        buyer: u32,
        instance: u8,
        shared: &Mask,
    ) -> Result<UserSession, LoginFailure> {
        let mut session = UserSession::default();
        for (count, step) in (1..).zip(&self.login) {
            let request = filled(&step.template, 0, users, buyer, &session);
            let answer = self.send(self.admit().await, instance, request.clone()).await;
            let absorbed = answer
                .reply
                .as_ref()
                .map_err(|_| text!("app-probe-no-reply"))
                .and_then(|reply| step.absorb(reply, &mut session));
            for mask in [&self.mask, shared] {
                let doubtful = answer
                    .reply
                    .iter()
                    .filter(|reply| absorbed.is_err() && reply.status < 400)
                    .flat_map(possible_tokens);
                add_tokens(mask, session.secrets().map(str::to_owned).chain(doubtful));
            }
            if let Err(why) = absorbed {
                let problem =
                    text!("app-login-failed", count, name = users.value(buyer, USER), why);
                let sent = request.map(|request| self.show_request(&request)).unwrap_or_default();
                return Err(LoginFailure {
                    description: format!("{problem}\n  → {sent}\n  ← {}", self.show(&answer)),
                    is_unavailable: answer.is_unavailable(),
                });
            }
        }
        Ok(session)
    }

    /// Waits until the ceiling allows a request.
    pub async fn admit(&self) -> Admission {
        match &self.limiter {
            Some(limiter) => limiter.admit().await,
            None => Admission::default(),
        }
    }

    /// Sends `request` to the instance with this index.
    pub async fn send(
        &self,
        _admission: Admission,
        instance: u8,
        request: Result<Request, Failure>,
    ) -> Answer {
        let reply = match request {
            Ok(request) => self.client.send(instance.into(), request).await,
            Err(failure) => Err(failure),
        };
        let matched = reply.as_ref().map(|it| self.rules.matching(it)).unwrap_or_default();
        let outcome = match (&reply, &matched[..]) {
            (Err(Failure::NotSent(_)), _) => Outcome::Error,
            (_, [(_, outcome)]) => *outcome,
            _ => Outcome::Unknown,
        };
        let served = self
            .versioning
            .as_ref()
            .zip(reply.as_ref().ok())
            .filter(|_| outcome == Outcome::Granted);
        let version = served.and_then(|(versioning, reply)| versioning.version(reply));
        Answer { reply, matched: matched.into_iter().map(|it| it.0).collect(), outcome, version }
    }

    /// `request` in one line, without headers and secrets.
    pub fn show_request(&self, Request { method, target, body, .. }: &Request) -> String {
        format!("{method} {} {}", self.mask.apply(target), self.excerpt(body)).trim().to_owned()
    }

    /// The status and the start of the body, or the failure, without secrets.
    pub fn show(&self, answer: &Answer) -> String {
        let Reply { status, body, .. } = match &answer.reply {
            Ok(reply) => reply,
            Err(failure) => return self.mask.apply(&failure.to_string()),
        };
        let text = match serde_json::from_slice(body) {
            Ok(Value::Object(mut fields)) => {
                fields.retain(|name, _| !VOLATILE.contains(&name.as_str()));
                Value::Object(fields).to_string().into()
            }
            _ => String::from_utf8_lossy(body),
        };
        format!("{status} {}", self.excerpt(&text)).trim().to_owned()
    }

    fn excerpt(&self, text: &str) -> String {
        let masked = self.mask.apply(&text[..text.floor_char_boundary(SCANNED_MAX)]);
        let words = masked.split(|it: char| it.is_whitespace() || it.is_control());
        let line = words.filter(|it| !it.is_empty()).collect::<Vec<_>>().join(" ");
        match line.char_indices().nth(SHOWN_MAX) {
            Some((end, _)) => format!("{}…", &line[..end]),
            None => line,
        }
    }
}
