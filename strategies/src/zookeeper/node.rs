//! Curator's protected node: ephemeral and sequential, with a unique prefix by which it is found if
//! the reply to its creation is lost.

use std::rc::Rc;

use zookeeper_client::{Acls, CreateMode, CreateOptions, Error};

use crate::zookeeper::errors::is_connection_loss;
use crate::zookeeper::session::{DeleteGuard, Deletion, ZooKeeperSession};

/// The sequence number of a new node.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Number<'a> {
    /// The next number of its parent.
    Next,
    /// The number of another node, whose queue position it shares.
    Of(&'a Node),
}

impl Number<'_> {
    fn options(self) -> CreateOptions<'static> {
        let mode = match self {
            Self::Next => CreateMode::EphemeralSequential,
            Self::Of(_) => CreateMode::Ephemeral,
        };
        mode.with_acls(Acls::anyone_all())
    }
}

const CONTAINER: CreateOptions<'static> = CreateMode::Container.with_acls(Acls::anyone_all());

/// A node that this client created under a lock.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Node {
    /// The full path.
    pub(crate) path: String,
    /// The last part of its path.
    pub(crate) name: String,
    /// The id of the transaction that created it (`czxid`), which increases over the ensemble's
    /// lifetime.
    pub(crate) created: i64,
}

impl Node {
    /// The zero-padded sequence number at the end of its name.
    fn digits(&self) -> &str {
        &self.name[self.name.len() - DIGITS..]
    }
}

/// The length of a zero-padded sequence number.
const DIGITS: usize = 10;

/// A guard that deletes a queue node when dropped, unless it is kept.
pub(crate) struct Claim {
    session: Rc<ZooKeeperSession>,
    guard: DeleteGuard,
    pub(crate) node: Node,
}

impl Claim {
    /// Creates a node under `parent` whose name ends with `kind` and a sequence number.
    ///
    /// # Cancellation
    ///
    /// Dropping the future or its result finds and deletes the node in the background.
    pub(crate) async fn create(
        session: &Rc<ZooKeeperSession>,
        parent: &str,
        (kind, number): (&str, Number<'_>),
    ) -> Result<Self, Error> {
        let prefix = format!("_c_{}-", uuid::Uuid::new_v4());
        let name = match number {
            Number::Next => format!("{prefix}{kind}"),
            Number::Of(other) => format!("{prefix}{kind}{}", other.digits()),
        };

        // Until the reply arrives, the node can be found only by its prefix. The guard stays armed
        // if the creation fails with an unknown outcome.
        let search = Deletion::FindAndDelete { parent: parent.to_owned(), prefix };
        let search = DeleteGuard::new(session, search);
        let created = create(session, parent, &name, &number.options()).await;
        if !created.as_ref().is_err_and(may_exist) {
            search.disarm();
        }

        let node = created?;
        let guard = DeleteGuard::new(session, Deletion::Delete(node.path.clone()));
        Ok(Self { session: Rc::clone(session), guard, node })
    }

    /// Keeps the node. The caller becomes responsible for deleting it.
    pub(crate) fn keep(self) -> Node {
        self.guard.disarm();
        self.node
    }

    /// Deletes the node and waits for the result.
    pub(crate) async fn give_up(self) -> Result<(), Error> {
        self.guard.disarm();
        self.session.delete(&self.node.path).await.map(|_| ())
    }
}

/// Whether there may be a node although its creation failed.
fn may_exist(error: &Error) -> bool {
    is_connection_loss(error) || *error == Error::Timeout
}

/// Creates the node `name` under `parent`, and any missing containers above it.
async fn create(
    session: &ZooKeeperSession,
    parent: &str,
    name: &str,
    options: &CreateOptions<'_>,
) -> Result<Node, Error> {
    let path = format!("{parent}/{name}");
    let mut parents_made = false;
    let mut losses = 0;

    loop {
        let creating = session.client().create(&path, session.address(), options);
        match session.once(creating).await {
            Ok((stat, number)) => {
                // The sequence number is -1 for a non-sequential node.
                let number = match number.into_i64() {
                    -1 => String::new(),
                    _ => number.to_string(),
                };
                return Ok(Node {
                    path: format!("{path}{number}"),
                    name: format!("{name}{number}"),
                    created: stat.czxid,
                });
            }
            Err(Error::NoNode) if !parents_made => {
                make_containers(session, parent).await?;
                parents_made = true;
            }
            Err(error) if is_connection_loss(&error) && losses < session.retries() => {
                session.retried(&error);
                session.pause(losses).await;
                losses += 1;
                // The lost request may have created the node, and a second one would block the
                // queue.
                if let Some(node) = find(session, parent, name).await? {
                    return Ok(node);
                }
            }
            Err(error) => return Err(error),
        }
    }
}

/// The child of `parent` whose name begins with `name`.
async fn find(session: &ZooKeeperSession, parent: &str, name: &str) -> Result<Option<Node>, Error> {
    let children = match session.ask(async |client| client.list_children(parent).await).await {
        Err(Error::NoNode) => Vec::new(),
        listed => listed?,
    };
    let Some(name) = children.into_iter().find(|child| child.starts_with(name)) else {
        return Ok(None);
    };

    let path = format!("{parent}/{name}");
    let stat = session.ask(async |client| client.check_stat(&path).await).await?;
    Ok(stat.map(|stat| Node { path, name, created: stat.czxid }))
}

/// Creates the missing containers of `path`: searches upwards for an existing ancestor, then
/// creates the levels below it.
async fn make_containers(session: &ZooKeeperSession, path: &str) -> Result<(), Error> {
    let mut missing = Vec::new();
    let mut rest = path;
    loop {
        let at = if rest.is_empty() { "/" } else { rest };
        if session.ask(async |client| client.check_stat(at).await).await?.is_some() || at == "/" {
            break;
        }
        missing.push(at);
        rest = &rest[..rest.rfind('/').unwrap_or(0)];
    }

    for at in missing.into_iter().rev() {
        match session.ask(async |client| client.create(at, b"", &CONTAINER).await).await {
            // Another client may have created it first.
            Ok(_) | Err(Error::NodeExists) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(())
}
