//! Sends the requests of users, and classifies the replies.
//!
//! A measured request passes through four methods of `Sender`, so that the caller can read the
//! clock and record events between them: `prepare` sends its steps, `admit` waits for the ceiling,
//! `request` fills in the template, and `send` returns the `Answer`.

use std::borrow::Cow;
use std::net::Ipv4Addr;
use std::num::NonZeroU32;
use std::time::Duration;

use history::event::Outcome;
use history::http::request::HttpRequest;
use strategies::application::ceiling::{Admission, Limiter};
use strategies::application::client::{Client, Failure};
use strategies::application::message::{Reply, Request};
use strategies::application::redaction::Redactor;
use strategies::net::mask::Mask;
use text::message::text;

use super::briefing::Briefing;
use super::call::Call;
use super::cookies;
use super::excerpt::{Excerpt, Tested};
use super::request::{Template, VERSION, add_cookies};
use super::steps::{Step, possible_tokens};
use super::users::{UserSession, Users};
use super::versioning::Versioning;

/// One thread's HTTP client for all instances of the application.
pub struct Sender {
    client: Client,
    /// Enforces the ceiling, if there is one.
    limiter: Option<Limiter>,
    requests: Requests,
    /// Decides what a description shows. Its secrets grow as users log in.
    redactor: Redactor,
    tested: Tested,
}

/// All requests that a workload can send.
pub(super) struct Requests {
    pub(super) calls: Vec<Call>,
    pub(super) login: Vec<Step>,
    pub(super) versioning: Option<Versioning>,
}

/// A reply, and what the rules say that it means.
#[derive(Debug, Clone)]
pub struct Answer {
    /// The reply, or why there is none.
    pub reply: Result<Reply, Failure>,
    /// The options whose rules the reply matches, such as `sold`.
    pub matched: Vec<&'static str>,
    /// The outcome of the matched option if there is exactly one, and `Error` if the request was
    /// not sent. Otherwise it is `Unknown`, because the request may have taken effect.
    pub outcome: Outcome,
    /// The version of the item in the reply of a cache.
    pub version: Option<NonZeroU32>,
    /// Names the step that failed and the reason, if this is the reply to such a step.
    pub failed_step: Option<String>,
}

/// The result of the steps that precede a measured request.
#[derive(Clone, Default)]
pub struct Prepared {
    /// The user's session, with what the steps have added; `None` if there are no steps.
    pub session: Option<UserSession>,
    /// Set if a step failed or was rejected, so that the measured request must not be sent.
    pub stopped_at: Option<StoppedStep>,
}

/// A step that failed or was rejected.
#[derive(Clone)]
pub struct StoppedStep {
    /// The request of the step as text, without secrets.
    pub request: String,
    /// The answer that counts in place of that of the measured request.
    pub answer: Answer,
}

/// Why a user could not log in. The description has no secrets.
#[derive(Debug, thiserror::Error)]
#[error("{description}")]
pub struct LoginFailure {
    description: String,
    /// See [`Answer::is_unavailable`].
    pub is_unavailable: bool,
}

/// What a template is filled in with, apart from the user's session.
#[derive(Clone, Copy)]
struct Context<'a> {
    /// The number by which the application knows the item.
    item: u64,
    users: &'a Users,
    /// Selects the user, the instance and the call.
    wanted: &'a HttpRequest,
}

/// A step that was attempted, and its result.
struct StepResult {
    answer: Answer,
    /// Why the step failed; `None` if it succeeded.
    problem: Option<String>,
}

impl Requests {
    /// What the scenario looks for in their replies.
    fn tested(&self) -> Tested {
        let mut tested = Tested::default();
        tested.fields.extend(self.versioning.iter().map(|versioning| versioning.value.clone()));

        let updates = self.versioning.iter().map(|versioning| &versioning.update);
        let steps =
            self.calls.iter().flat_map(|call| &call.steps).chain(&self.login).chain(updates);
        let of_calls = self.calls.iter().map(|call| &call.rules);
        for rules in of_calls.chain(steps.flat_map(|step| &step.expect)) {
            rules.add_to(&mut tested);
        }
        tested
    }

    /// Gives every template the values of its environment variables.
    fn expand(&mut self, briefing: &Briefing) {
        let expanded = &briefing.expanded;
        for call in &mut self.calls {
            call.template.expand(expanded);
            for step in &mut call.steps {
                step.template.expand(expanded);
            }
        }
        for step in &mut self.login {
            step.template.expand(expanded);
        }
        if let Some(versioning) = &mut self.versioning {
            versioning.update.template.expand(expanded);
        }
    }
}

impl Prepared {
    /// The values in the session that look like tokens.
    pub(super) fn tokens(&self) -> impl Iterator<Item = String> {
        self.session.iter().flat_map(UserSession::tokens)
    }
}

impl Answer {
    /// The words in the reply that look like tokens, unless it has an error status.
    fn possible_tokens(&self) -> impl Iterator<Item = String> {
        self.reply.iter().filter(|reply| reply.status < 400).flat_map(possible_tokens)
    }

    /// Removes the secrets of `mask` from the body of the reply.
    pub(super) fn mask_body(&mut self, mask: &Mask) {
        if let Ok(reply) = &mut self.reply {
            reply.body = mask.apply(&String::from_utf8_lossy(&reply.body)).into();
        }
    }

    /// Whether an instance that is still starting could have given this answer.
    pub fn is_unavailable(&self) -> bool {
        match &self.reply {
            Ok(reply) => reply.status >= 500,
            Err(failure) => failure.may_pass(),
        }
    }
}

impl Sender {
    pub(super) fn new(
        mut requests: Requests,
        briefing: &Briefing,
        timeout: Duration,
    ) -> Result<Self, String> {
        requests.expand(briefing);

        let Briefing { urls, ca, ceiling, secrets, users, .. } = briefing;
        let client = Client::new(urls, ca.as_deref(), timeout)?;
        // A closed loop that is slowed to even intervals would never race, so it sends in pairs.
        let in_pairs = !briefing.is_open_loop;
        let limiter = ceiling.map(|ceiling| Limiter::new(ceiling, urls.len(), in_pairs));

        let mut mask = Mask::with_tokens(secrets, users.secrets());
        mask.add_users(users.ids());
        let redactor = Redactor::new(mask.into());
        Ok(Self { client, limiter, tested: requests.tested(), requests, redactor })
    }

    fn call(&self, wanted: &HttpRequest) -> &Call {
        &self.requests.calls[usize::from(wanted.call)]
    }

    /// Fills in `template`, and adds the cookies of `session`. A value that the session has
    /// captured takes precedence over a column of the same name.
    fn fill(
        &self,
        template: &Template,
        context: Context<'_>,
        session: &UserSession,
    ) -> Result<Request, Failure> {
        let Context { item, users, wanted } = context;
        let mut request = template.fill(item, |name| match session.captured.get(name) {
            Some(captured) => Cow::from(captured),
            None => users.value(wanted.user, name),
        })?;

        if !session.cookies.is_empty() {
            let path = self.client.path(wanted.instance.into(), &request);
            add_cookies(&mut request, &session.cookies.header(&path, cookies::now()))?;
        }
        Ok(request)
    }

    /// Sends `step`, and adds the cookies and captured values of its reply to `session`.
    async fn send_step(
        &self,
        step: &Step,
        context: Context<'_>,
        session: &mut UserSession,
    ) -> StepResult {
        let wanted = context.wanted;
        let request = self.fill(&step.template, context, session);
        let answer = self.send(self.admit().await, wanted, request.clone()).await;

        let problem = match (&request, &answer.reply) {
            (Ok(request), Ok(reply)) => {
                let path = self.client.path(wanted.instance.into(), request);
                step.update_session(reply, &path, session).err()
            }
            _ => Some(text!("app-probe-no-reply")),
        };
        StepResult { answer, problem }
    }

    /// Sends the steps that precede the `wanted` request, and stops at the first that fails.
    pub async fn prepare(&self, item: u64, users: &Users, wanted: &HttpRequest) -> Prepared {
        let Call { name, steps, .. } = self.call(wanted);
        let context = Context { item, users, wanted };
        let mut prepared = Prepared::default();

        for (count, step) in (1..).zip(steps) {
            // The steps work on a copy, so every request starts from the session of the login.
            let session = prepared
                .session
                .get_or_insert_with(|| users.session_for(wanted).cloned().unwrap_or_default());
            let StepResult { mut answer, problem } = self.send_step(step, context, session).await;
            let Some(why) = problem else { continue };

            // The sender's own mask does not know the tokens that these steps have received.
            let step_mask =
                Mask::with_tokens(&[], prepared.tokens().chain(answer.possible_tokens()));
            answer.mask_body(&step_mask);

            // A step whose reply matches `refused` or `busy` gives the call that outcome.
            if !matches!(answer.outcome, Outcome::Refused | Outcome::Denied) {
                answer.failed_step = Some(text!("invariant-step-failed", count, name, why));
                answer.outcome = Outcome::Error;
            }

            let request = step.template.describe(item, &users.shown(wanted.user), None);
            prepared.stopped_at = Some(StoppedStep { request, answer });
            break;
        }
        prepared
    }

    /// Builds the `wanted` request for `item`, with the session that its steps have `prepared`, or
    /// else with that of the user's login.
    pub fn request(
        &self,
        item: u64,
        users: &Users,
        wanted: &HttpRequest,
        prepared: &Prepared,
    ) -> Result<Request, Failure> {
        let no_session = UserSession::default();
        let session =
            prepared.session.as_ref().or_else(|| users.session_for(wanted)).unwrap_or(&no_session);
        self.fill(&self.call(wanted).template, Context { item, users, wanted }, session)
    }

    /// Adds the tokens in `prepared` to this sender's mask and to the `shared` one.
    pub fn mask_tokens(&self, prepared: &Prepared, shared: &Mask) {
        if prepared.session.is_some() {
            self.redactor.mask().add_tokens(prepared.tokens());
            shared.add_tokens(prepared.tokens());
        }
    }

    /// Builds the request that writes `version` to a cached `item`; `None` if the workload has no
    /// `update`.
    pub fn update(
        &self,
        item: u64,
        users: &Users,
        wanted: &HttpRequest,
        version: u32,
    ) -> Option<Result<Request, Failure>> {
        let template = &self.requests.versioning.as_ref()?.update.template;

        // The template reads `{{version}}` as if a step had captured it.
        let mut session = users.session_for(wanted).cloned().unwrap_or_default();
        session.captured.insert(VERSION.to_owned(), version.to_string());

        Some(self.fill(template, Context { item, users, wanted }, &session))
    }

    /// Whether `answer` confirms an update.
    pub fn acknowledges(&self, answer: &Answer) -> bool {
        match (&self.requests.versioning, &answer.reply) {
            (Some(versioning), Ok(reply)) => versioning.update.accepts(reply),
            _ => false,
        }
    }

    /// See [`Client::connect_from`].
    pub fn connect_from(&self, source: Option<Ipv4Addr>) {
        self.client.connect_from(source);
    }

    /// Logs `user` in at `instance`, and returns the new session. The secrets in the replies are
    /// added to this sender's mask and to the `shared` one, even if the login fails.
    pub async fn log_in(
        &self,
        users: &Users,
        user: u32,
        instance: u8,
        shared: &Mask,
    ) -> Result<UserSession, LoginFailure> {
        // A login cannot use `{{item}}`, so any item will do.
        let wanted = HttpRequest::new(0, user, instance, 0);
        let context = Context { item: 0, users, wanted: &wanted };
        let mut session = UserSession::default();

        for (count, step) in (1..).zip(&self.requests.login) {
            let StepResult { answer, problem } = self.send_step(step, context, &mut session).await;

            let mut secrets: Vec<_> = session.secrets().collect();
            if problem.is_some() {
                // The reply is about to be shown, and may have a token that `capture` missed.
                secrets.extend(answer.possible_tokens());
            }
            self.redactor.mask().add_tokens(secrets.iter().cloned());
            shared.add_tokens(secrets.into_iter());

            if let Some(why) = problem {
                let problem = text!("app-login-failed", count, name = user, why);
                let sent = step.template.describe(0, &users.shown(user), None);
                // The rules of the measured request do not explain the reply to a login.
                let answer = Answer { matched: Vec::new(), ..answer };
                return Err(LoginFailure {
                    description: format!("{problem}\n  → {sent}\n  ← {}", self.show(&answer)),
                    is_unavailable: answer.is_unavailable(),
                });
            }
        }
        Ok(session)
    }

    /// Waits until the ceiling admits a request.
    pub async fn admit(&self) -> Admission {
        match &self.limiter {
            Some(limiter) => limiter.admit().await,
            None => Admission::default(),
        }
    }

    /// Sends `request` to the instance of `wanted`, and classifies the reply by the rules of its
    /// call. The admission is held until then, and counts towards the ceiling's limit of
    /// connections.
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

        let meanings = match &reply {
            Ok(reply) => self.call(wanted).rules.matching(reply),
            Err(_) => Vec::new(),
        };
        let outcome = match (&reply, &meanings[..]) {
            (Err(Failure::NotSent(_)), _) => Outcome::Error,
            (_, [only]) => only.outcome,
            _ => Outcome::Unknown,
        };
        let version = match (&self.requests.versioning, &reply) {
            (Some(versioning), Ok(reply)) if outcome == Outcome::Granted => {
                versioning.version(reply)
            }
            _ => None,
        };

        let matched = meanings.into_iter().map(|meaning| meaning.option).collect();
        Answer { reply, matched, outcome, version, failed_step: None }
    }

    /// Describes the `wanted` request for `item` in one line, or the update that writes `version`.
    pub fn show_request(
        &self,
        item: u64,
        users: &Users,
        wanted: &HttpRequest,
        version: Option<u32>,
    ) -> String {
        let template = match (&self.requests.versioning, version) {
            (Some(versioning), Some(_)) => &versioning.update.template,
            _ => &self.call(wanted).template,
        };
        template.describe(item, &users.shown(wanted.user), version)
    }

    /// Describes the reply of `answer`, or why there is none, in one line.
    pub fn show(&self, answer: &Answer) -> String {
        let Self { redactor, tested, .. } = self;
        let is_explained = answer.matched.len() == 1 && answer.failed_step.is_none();
        match &answer.reply {
            Ok(reply) => Excerpt { redactor, tested, is_explained }.of(reply),
            Err(failure) => redactor.mask().apply(&failure.to_string()),
        }
    }
}
