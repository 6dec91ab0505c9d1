//! Answers the controller's requests on the NATS thread, and detects when the controller stops
//! sending heartbeats.

use std::time::Duration;

use agents::agent::relay::Relay;
use async_nats::{Client, Message, Subject};
use futures_util::{Stream, StreamExt};
use serde_json::{Value, json};
use strategies::clock::Moment;
use system::exit::Exit;
use system::signals::{Signals, Wish};
use text::message::text;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::sync::{oneshot, watch};
use tokio::time::sleep;
use tracing::info;
use trials::fleet::protocol::{CONTROLLER_TIMEOUT, Command, Identity, Request, Status};
use trials::trial::progress::Outlook;

/// A command, and where its JSON result or its error goes.
pub(super) type Job = (Command, oneshot::Sender<Result<String, String>>);

type Reply = Result<Value, String>;

/// The channels of one controller's session. When the session ends, `signals` reports an abort and
/// `jobs` closes.
pub(super) struct Claim {
    pub(super) jobs: UnboundedReceiver<Job>,
    pub(super) signals: Signals,
    pub(super) relay: Relay,
}

struct Controller {
    id: String,
    heard: Moment,
    jobs: UnboundedSender<Job>,
    wish: watch::Sender<Wish>,
    relay: Relay,
    /// The sequence number of the controller's latest command.
    latest_order: u64,
    /// The progress of that command.
    progress: Progress,
}

enum Progress {
    /// The command is running. Holds the receiver of its result, and the reply subject of the
    /// latest request for it.
    Running(oneshot::Receiver<Result<String, String>>, Subject),
    Done(Result<String, String>),
}

pub(super) struct Responder {
    client: Client,
    identity: Identity,
    outlook: Outlook,
    claims: UnboundedSender<Claim>,
    controller: Option<Controller>,
}

impl Responder {
    pub(super) const fn new(
        client: Client,
        identity: Identity,
        outlook: Outlook,
        claims: UnboundedSender<Claim>,
    ) -> Self {
        Self { client, identity, outlook, claims, controller: None }
    }

    pub(super) async fn serve(mut self, mut requests: impl Stream<Item = Message> + Unpin) {
        loop {
            let left = self
                .controller
                .as_ref()
                .map(|it| (it.heard + CONTROLLER_TIMEOUT).since(Moment::now()));
            let reply = tokio::select! {
                biased;
                () = sleep(left.unwrap_or(Duration::ZERO)), if left.is_some() => {
                    info!("controller lost: no heartbeat for {CONTROLLER_TIMEOUT:?}");
                    self.end(Exit::Partial);
                    None
                }
                request = requests.next() => match request {
                    Some(request) => self.answer(request),
                    None => return self.end(Exit::Partial),
                },
                Some(reply) = self.finished() => Some(reply),
            };

            if let Some((subject, reply)) = reply {
                // The controller repeats a request whose reply is lost.
                let _ = self.client.publish(subject, reply.to_string().into()).await;
            }
        }
    }

    fn end(&mut self, exit: Exit) {
        if let Some(controller) = self.controller.take() {
            controller.wish.send_replace(Wish::Abort(exit));
        }
    }

    /// Waits for the running command to finish, and returns the reply with its subject; `None` if
    /// no command is running.
    async fn finished(&mut self) -> Option<(Subject, Value)> {
        let progress = &mut self.controller.as_mut()?.progress;
        let Progress::Running(result, subject) = progress else { return None };
        let result = result.await.unwrap_or_else(|_| Err(text!("host-shutting-down")));
        let reply = (subject.clone(), json!(page(&self.client, &result, 0)));
        *progress = Progress::Done(result);
        Some(reply)
    }

    fn answer(&mut self, message: Message) -> Option<(Subject, Value)> {
        let subject = message.reply?;
        let reply = match serde_json::from_slice(&message.payload) {
            Ok((id, request)) => json!(self.handle(id, request, &subject)?),
            Err(_) if message.payload.is_empty() => {
                json!(Identity { busy: self.controller.is_some(), ..self.identity.clone() })
            }
            // Omit the parser's message, which could quote a password.
            Err(_) => json!(Reply::Err(
                "invalid request; install the same build on the controller and the hosts"
                    .to_owned()
            )),
        };
        Some((subject, reply))
    }

    /// Handles a request from the controller `id`. Returns `None` if there is no immediate reply.
    fn handle(&mut self, id: String, request: Request, subject: &Subject) -> Option<Reply> {
        let Some(controller) = &mut self.controller else {
            if !matches!(request, Request::Claim) {
                return Some(Err(text!("host-restarted")));
            }
            return self.accept_claim(id);
        };
        if controller.id != id {
            info!(controller = %id, "rejecting a second controller");
            return Some(Err(text!("host-claimed")));
        }

        controller.heard = Moment::now();
        match request {
            Request::Claim => Some(Ok(Value::Null)),
            Request::Release => {
                info!("released by the controller");
                self.end(Exit::Pass);
                Some(Ok(Value::Null))
            }
            Request::Probe { stop } => {
                if stop {
                    controller.wish.send_replace(Wish::Stop(Exit::Interrupted));
                }
                let status = Status {
                    now: Moment::now().0,
                    granted: self.outlook.standing.borrow().granted,
                };
                Some(Ok(json!(status)))
            }
            Request::Exchange(inbox) => Some(Ok(json!(controller.relay.exchange(inbox)))),
            Request::Responses { stop } => {
                if stop {
                    controller.relay.stop_load();
                }
                Some(Ok(json!(controller.relay.responses())))
            }
            // A late repetition of an earlier order needs no reply.
            Request::Order { number, .. } if number < controller.latest_order => None,
            // A new order is answered by `finished`, when it has run.
            Request::Order { number, command, .. } if number > controller.latest_order => {
                let (sender, result) = oneshot::channel();
                controller.jobs.send((command, sender)).ok()?;
                controller.latest_order = number;
                controller.progress = Progress::Running(result, subject.clone());
                None
            }
            // The controller repeats the latest order, or asks for a further page of its result.
            Request::Order { from, .. } => match &mut controller.progress {
                Progress::Running(_, waiting) => {
                    waiting.clone_from(subject);
                    None
                }
                Progress::Done(result) => Some(page(&self.client, result, from)),
            },
        }
    }

    /// Reserves the host for the controller `id`, and hands its session to the main thread.
    fn accept_claim(&mut self, id: String) -> Option<Reply> {
        let (sender, jobs) = unbounded_channel();
        let (wish, signals) = Signals::channel();
        let relay = Relay::default();
        self.claims.send(Claim { jobs, signals, relay: relay.clone() }).ok()?;
        info!(controller = %id, "claimed by a controller");

        self.controller = Some(Controller {
            id,
            heard: Moment::now(),
            jobs: sender,
            wish,
            relay,
            latest_order: 0,
            progress: Progress::Done(Ok(String::new())),
        });
        Some(Ok(Value::Null))
    }
}

/// Returns the page of `result` that starts at byte `from`, and whether more follows. A page fits
/// into one message even after JSON escaping.
fn page(client: &Client, result: &Result<String, String>, from: usize) -> Reply {
    let limit = client.server_info().max_payload / 8;
    let text = result.as_ref().map_err(|error| &error[..error.floor_char_boundary(limit)])?;
    let rest = text.get(from..).unwrap_or_default();
    let (part, more) = rest.split_at(rest.floor_char_boundary(limit));
    Ok(json!((part, !more.is_empty())))
}
