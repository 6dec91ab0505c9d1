//! Curator's protected node: ephemeral, numbered, found again by its unique name when the answer to its creation is lost.

use std::rc::Rc;

use zookeeper_client::{Acls, CreateMode, CreateOptions, Error};

use crate::zookeeper::errors::is_connection_loss;
use crate::zookeeper::session::{Chore, Unless, ZooKeeperSession};

/// Which number a node gets.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Number<'a> {
    /// The next of its parent.
    Next,
    /// That of another node, whose place it shares.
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

/// A node of ours below a lock.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Node {
    /// Where it is.
    pub(crate) path: String,
    /// The last part of its path.
    pub(crate) name: String,
    /// The number of the transaction that created it: it rises over the whole life of the servers.
    pub(crate) created: i64,
}

impl Node {
    /// The number at the end of its name, as it stands there.
    fn digits(&self) -> &str {
        &self.name[self.name.len() - DIGITS..]
    }
}

/// How many digits a number has, with zeros in front.
const DIGITS: usize = 10;

/// A node that nobody needs yet: it is deleted unless it is kept.
pub(crate) struct Claim {
    session: Rc<ZooKeeperSession>,
    unless: Unless,
    pub(crate) node: Node,
}

impl Claim {
    /// Puts a node whose name ends with `kind` and a number at the end of the queue below `parent`.
    ///
    /// # Cancellation
    ///
    /// Dropping the future, or what it returns, leaves nothing behind: the node is looked for and deleted.
    pub(crate) async fn stake(
        session: &Rc<ZooKeeperSession>,
        parent: &str,
        (kind, number): (&str, Number<'_>),
    ) -> Result<Self, Error> {
        let prefix = format!("_c_{}-", uuid::Uuid::new_v4());
        let name = match number {
            Number::Next => format!("{prefix}{kind}"),
            Number::Of(other) => format!("{prefix}{kind}{}", other.digits()),
        };
        let search = Chore::FindAndDelete { parent: parent.to_owned(), prefix };
        let search = Unless::done(session, search);
        let created = create(session, parent, &name, &number.options()).await;
        if !created.as_ref().is_err_and(may_exist) {
            search.call_off();
        }
        let node = created?;
        let unless = Unless::done(session, Chore::Delete(node.path.clone()));
        Ok(Self { session: Rc::clone(session), unless, node })
    }

    /// It is needed: whoever takes it sees to its end.
    pub(crate) fn keep(self) -> Node {
        self.unless.call_off();
        self.node
    }

    /// Deletes it before this returns.
    pub(crate) async fn give_up(self) -> Result<(), Error> {
        self.unless.call_off();
        self.session.delete(&self.node.path).await.map(|_| ())
    }
}

/// Whether there may be a node although its creation failed.
fn may_exist(error: &Error) -> bool {
    is_connection_loss(error) || *error == Error::Timeout
}

async fn create(
    session: &ZooKeeperSession,
    parent: &str,
    name: &str,
    options: &CreateOptions<'_>,
) -> Result<Node, Error> {
    let path = format!("{parent}/{name}");
    let (mut parents_made, mut losses) = (false, 0);
    loop {
        let creating = session.client().create(&path, session.address(), options);
        match session.once(creating).await {
            Ok((stat, number)) => {
                // A node that was not numbered by its parent answers -1.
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

/// Creates what is missing of `path`: looks for it from its end to the root, then builds in the other direction.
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
            // Somebody else was faster.
            Ok(_) | Err(Error::NodeExists) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(())
}
