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
use super::call::Call;
use super::cookies;
use super::request::{Template, add_cookies};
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
    calls: Vec<Call>,
    login: Vec<Step>,
    versioning: Option<Versioning>,
    mask: Mask,
}

/// The requests of a workload, and the rules for their replies.
pub(super) struct Requests {
    pub(super) calls: Vec<Call>,
    pub(super) login: Vec<Step>,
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
    /// Says which earlier step has failed, if the reply is that of a step.
    pub failed_step: Option<String>,
}

/// What the steps of a request have left.
#[derive(Clone, Default)]
pub struct Prepared {
    /// `None` if there are no steps.
    pub session: Option<UserSession>,
    /// The step that failed or was rejected, without secrets, and the result that it gives the request.
    pub stop: Option<(String, Answer)>,
}

/// The one of `users` who sends the `wanted` request.
#[derive(Clone, Copy)]
struct Buyer<'a> {
    users: &'a Users,
    wanted: &'a HttpRequest,
}

/// A step that was sent.
struct Taken {
    request: Result<Request, Failure>,
    answer: Answer,
    /// Why it has failed, if it has.
    problem: Option<String>,
}

/// Why a user could not log in, without secrets.
#[derive(Debug, thiserror::Error)]
#[error("{description}")]
pub struct LoginFailure {
    description: String,
    /// See [`Answer::is_unavailable`].
    pub is_unavailable: bool,
}

impl Prepared {
    pub(super) fn tokens(&self) -> impl Iterator<Item = String> {
        self.session.iter().flat_map(UserSession::tokens)
    }
}

impl Answer {
    fn possible_tokens(&self) -> impl Iterator<Item = String> {
        self.reply.iter().filter(|reply| reply.status < 400).flat_map(possible_tokens)
    }

    /// Removes the secrets of `mask` from its reply.
    pub(super) fn hide(&mut self, mask: &Mask) {
        if let Ok(reply) = &mut self.reply {
            reply.body = mask.apply(&String::from_utf8_lossy(&reply.body)).into();
        }
    }

    /// Whether an instance that is still starting could have caused it.
    pub fn is_unavailable(&self) -> bool {
        self.reply.as_ref().map_or_else(Failure::may_pass, |reply| reply.status >= 500)
    }
}

impl Sender {
    pub(super) fn new(
        Requests { mut calls, mut login, mut versioning }: Requests,
        briefing: &Briefing,
        timeout: Duration,
    ) -> Result<Self, String> {
        let Briefing { urls, ca, ceiling, expanded, secrets, users, .. } = briefing;
        for call in &mut calls {
            call.template.expand(expanded);
            call.steps.iter_mut().for_each(|step| step.template.expand(expanded));
        }
        for step in
            login.iter_mut().chain(versioning.as_mut().map(|versioning| &mut versioning.update))
        {
            step.template.expand(expanded);
        }
        let client = Client::new(urls, ca.as_deref(), timeout)?;
        let limiter =
            ceiling.map(|ceiling| Limiter::new(ceiling, urls.len(), !briefing.is_open_loop));
        Ok(Self { client, limiter, calls, login, versioning, mask: mask(secrets, users.secrets()) })
    }

    fn call(&self, wanted: &HttpRequest) -> &Call {
        &self.calls[usize::from(wanted.call)]
    }

    /// `template` for `item`, from a `buyer` who has this `session`.
    fn filled(
        &self,
        template: &Template,
        item: u64,
        buyer: Buyer<'_>,
        session: &UserSession,
    ) -> Result<Request, Failure> {
        let Buyer { users, wanted } = buyer;
        let mut request = template.fill(item, |name| {
            session.captured.get(name).map_or_else(|| users.value(wanted.buyer, name), Cow::from)
        })?;
        if !session.cookies.is_empty() {
            let path = self.client.path(wanted.instance.into(), &request);
            add_cookies(&mut request, &session.cookies.header(&path, cookies::now()))?;
        }
        Ok(request)
    }

    /// Sends `step`, and adds what its reply leaves to `session`.
    async fn take_step(
        &self,
        step: &Step,
        item: u64,
        buyer: Buyer<'_>,
        session: &mut UserSession,
    ) -> Taken {
        let wanted = buyer.wanted;
        let request = self.filled(&step.template, item, buyer, session);
        let answer = self.send(self.admit().await, wanted, request.clone()).await;
        let problem = match (&request, &answer.reply) {
            (Ok(request), Ok(reply)) => {
                let path = self.client.path(wanted.instance.into(), request);
                step.absorb(reply, &path, session).err()
            }
            _ => Some(text!("app-probe-no-reply")),
        };
        Taken { request, answer, problem }
    }

    /// Sends the steps of the `wanted` request.
    pub async fn prepare(&self, item: u64, users: &Users, wanted: &HttpRequest) -> Prepared {
        let Call { name, steps, .. } = self.call(wanted);
        let mut prepared = Prepared::default();
        for (count, step) in (1..).zip(steps) {
            let session = prepared.session.get_or_insert_with(|| {
                users.session(wanted.buyer, wanted.instance).cloned().unwrap_or_default()
            });
            let Taken { request, mut answer, problem } =
                self.take_step(step, item, Buyer { users, wanted }, session).await;
            let Some(why) = problem else { continue };
            let own = mask(&[], prepared.tokens().chain(answer.possible_tokens()));
            answer.hide(&own);
            if !matches!(answer.outcome, Outcome::Refused | Outcome::Denied) {
                answer.failed_step = Some(text!("invariant-step-failed", count, name, why));
                answer.outcome = Outcome::Error;
            }
            let sent = request.map(|request| {
                self.show_request(&Request {
                    target: own.apply(&request.target),
                    body: own.apply(&request.body),
                    ..request
                })
            });
            prepared.stop = Some((sent.unwrap_or_default(), answer));
            break;
        }
        prepared
    }

    /// The `wanted` request of one of `users`, for the item with this number.
    pub fn request(
        &self,
        item: u64,
        users: &Users,
        wanted: &HttpRequest,
        prepared: &Prepared,
    ) -> Result<Request, Failure> {
        let session =
            prepared.session.as_ref().or_else(|| users.session(wanted.buyer, wanted.instance));
        let template = &self.call(wanted).template;
        self.filled(
            template,
            item,
            Buyer { users, wanted },
            session.unwrap_or(&UserSession::default()),
        )
    }

    /// Adds the tokens that are `prepared` to its own mask and to the `shared` one.
    pub fn keep_secret(&self, prepared: &Prepared, shared: &Mask) {
        for mask in [&self.mask, shared].into_iter().filter(|_| prepared.session.is_some()) {
            add_tokens(mask, prepared.tokens());
        }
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
        let template = &self.versioning.as_ref()?.update.template;
        Some(self.filled(template, item, Buyer { users, wanted }, &session))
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
        let wanted = &HttpRequest::new(0, buyer, instance, 0);
        for (count, step) in (1..).zip(&self.login) {
            let Taken { request, answer, problem } =
                self.take_step(step, 0, Buyer { users, wanted }, &mut session).await;
            for mask in [&self.mask, shared] {
                let doubtful = problem.iter().flat_map(|_| answer.possible_tokens());
                add_tokens(mask, session.secrets().chain(doubtful));
            }
            if let Some(why) = problem {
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

    /// Sends `request` as the `wanted` one.
    pub async fn send(
        &self,
        _admission: Admission,
        wanted: &HttpRequest,
        request: Result<Request, Failure>,
    ) -> Answer {
        let reply = match request {
            Ok(request) => self.client.send(wanted.instance.into(), request).await,
            Err(failure) => Err(failure),
        };
        let matched =
            reply.as_ref().map(|reply| self.call(wanted).rules.matching(reply)).unwrap_or_default();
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
        Answer {
            reply,
            matched: matched.into_iter().map(|it| it.0).collect(),
            outcome,
            version,
            failed_step: None,
        }
    }

    /// `request` in one line, without headers and secrets.
    pub fn show_request(&self, Request { method, target, body, .. }: &Request) -> String {
        format!("{method} {} {}", self.mask.apply(target), self.excerpt(body)).trim().to_owned()
    }

    /// The status and the start of the body, or the failure, without secrets.
    pub fn show(&self, answer: &Answer) -> String {
        let Reply { status, body, headers } = match &answer.reply {
            Ok(reply) => reply,
            Err(failure) => return self.mask.apply(&failure.to_string()),
        };
        let text = match serde_json::from_slice(body) {
            Ok(Value::Object(mut fields)) => {
                fields.retain(|name, _| !VOLATILE.contains(&name.as_str()));
                Value::Object(fields).to_string().into()
            }
            // The query of a redirect may have a token.
            _ if body.is_empty() => headers
                .get("location")
                .and_then(|target| target.to_str().ok()?.split(['?', '#', ';']).next())
                .unwrap_or_default()
                .into(),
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
