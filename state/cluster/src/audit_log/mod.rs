//! The audit log of who did what through console and API.
//!
//! Nodes append their entries in batches. Each [`AuditShare`] has a bound of its own, so that a
//! busy back end, a password guesser or a lower role cannot push the admins' actions out. Within a
//! full share, whoever has the most entries gives way.

mod owners;
#[cfg(test)]
mod tests;

use alloc::{string::String, vec, vec::Vec};
use core::{convert::Infallible, time::Duration};

use proto::{
    error::NodeError,
    id::{ApplicationName, NodeId},
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{Domain, Growth, Table, Tick, Transaction};

pub use self::owners::ENTRIES_PER_OWNER_MIN;
use crate::operators::Role;

/// Most entries of one [`AuditShare`]. A further one replaces the oldest of the largest owner.
pub const ENTRIES_PER_SHARE_MAX: u32 = 100_000;
/// Most entries that one page looks at, whether they match or not.
const SCANNED_MAX: usize = 5_000;
/// Most entries that expire by one command.
const EXPIRED_MAX: usize = 1_024;
/// How long the oldest entry may outstay the retention, unseen. It makes expiry a rare command.
const EXPIRY_SLACK: Duration = Duration::from_secs(3_600);

/// By [`AuditPosition::key`].
const ENTRIES: Table<AuditEntry> = Table::of::<AuditLog>(0);
/// By share, then position.
const BY_SHARE: Table<AuditPosition> = Table::of::<AuditLog>(1);
/// By share.
const COUNTS: Table<u32> = Table::of::<AuditLog>(2);
/// One row: the retention that came with the latest batch.
const RETENTION: Table<Duration> = Table::of::<AuditLog>(3);

/// The place of an entry in the audit log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct AuditPosition {
    /// When the request arrived.
    pub at: LogTime,
    /// Tells the entries of one millisecond apart, and makes a repeated batch harmless.
    pub id: u64,
}

impl AuditPosition {
    fn key(self) -> Vec<u8> {
        [self.at.0.to_be_bytes(), self.id.to_be_bytes()].concat()
    }
}

/// How somebody proved who they are.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ActorKind {
    /// By an operator's session.
    Operator(Role),
    /// By a token with `nodeAdmin`.
    AdminToken,
    /// By a back end's token.
    BackEnd,
    /// By a token for one room.
    Host,
    /// Not at all: a sign-in failed.
    Anonymous,
}

impl ActorKind {
    /// The names in the API.
    pub const NAMES: [&str; 5] = ["operator", "token", "backend", "host", "anonymous"];

    /// Its name in the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Operator(_) => "operator",
            Self::AdminToken => "token",
            Self::BackEnd => "backend",
            Self::Host => "host",
            Self::Anonymous => "anonymous",
        }
    }
}

/// Who made a request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuditActor {
    /// How it is known.
    pub kind: ActorKind,
    /// The operator, or the token's identity; may be empty.
    pub name: String,
    /// The API key that signed the token; empty without one.
    pub key: String,
}

/// How a request ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AuditOutcome {
    /// It was done.
    Done,
    /// The caller had no right to it.
    Denied,
    /// It was invalid, or could not be done.
    Failed,
    /// It was not answered, or the node gave up waiting. It may have been done.
    Unknown,
}

impl AuditOutcome {
    /// The names in the API.
    pub const NAMES: [&str; 4] = ["done", "denied", "failed", "unknown"];

    /// Its name in the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Done => "done",
            Self::Denied => "denied",
            Self::Failed => "failed",
            Self::Unknown => "unknown",
        }
    }
}

/// A group of entries with a bound of its own. Its number is stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum AuditShare {
    /// What admins and their tokens were allowed to do.
    Admins = 0,
    /// What back ends were allowed to do.
    BackEnds = 1,
    /// Whatever hosts asked for.
    Hosts = 2,
    /// What operators and back ends were denied, or asked for beyond their rate.
    Denials = 3,
    /// Failed sign-ins.
    Strangers = 4,
    /// What moderators were allowed to do.
    Moderators = 5,
    /// What viewers did with their own sessions and passwords.
    Viewers = 6,
}

/// One request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuditEntry {
    pub position: AuditPosition,
    pub actor: AuditActor,
    /// The client's IP address.
    pub address: String,
    /// The node that took it.
    pub node: NodeId,
    /// The method and route, or the method of the server API.
    pub action: String,
    /// The ids of what it was about.
    pub target: String,
    /// The HTTP status; `None`: it was not answered.
    pub status: Option<u16>,
}

impl AuditEntry {
    /// How the request ended.
    #[must_use]
    pub const fn outcome(&self) -> AuditOutcome {
        match self.status {
            // A command that was proposed before the leader was lost may still be applied.
            None | Some(503 | 504) => AuditOutcome::Unknown,
            Some(..=399) => AuditOutcome::Done,
            Some(401 | 403) => AuditOutcome::Denied,
            Some(_) => AuditOutcome::Failed,
        }
    }

    /// The bound that it counts against.
    #[must_use]
    pub const fn share(&self) -> AuditShare {
        match (self.actor.kind, self.status) {
            (ActorKind::Anonymous, _) => AuditShare::Strangers,
            (ActorKind::Host, _) => AuditShare::Hosts,
            (_, Some(401 | 403 | 429)) => AuditShare::Denials,
            (ActorKind::BackEnd, _) => AuditShare::BackEnds,
            (ActorKind::Operator(Role::Viewer), _) => AuditShare::Viewers,
            (ActorKind::Operator(Role::Moderator), _) => AuditShare::Moderators,
            (ActorKind::Operator(Role::Admin) | ActorKind::AdminToken, _) => AuditShare::Admins,
        }
    }
}

/// A command about the audit log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AuditCommand {
    /// Adds a node's entries.
    Append {
        entries: Vec<AuditEntry>,
        /// How long all entries are kept from now on.
        retention: Duration,
    },
    /// Removes entries that are older than the retention.
    Expire,
    /// Adds a node's entries, each with the owner that it counts against within its share.
    AppendOwned {
        /// The owners, such as a meeting or an API key, and their entries.
        entries: Vec<(String, AuditEntry)>,
        /// How long all entries are kept from now on.
        retention: Duration,
    },
}

/// The domain of the audit log.
pub struct AuditLog;

impl Domain for AuditLog {
    const TAG: u8 = 31;
    const TRACE_NAME: &'static str = "state::trail::Trail";
    type Command = AuditCommand;
    /// How many entries were pushed out before their time.
    type Output = u64;
    type Reject = NodeError;
    type Event = Infallible;

    fn apply(tx: &mut Transaction<'_>, command: AuditCommand) -> Result<u64, NodeError> {
        match command {
            AuditCommand::Append { entries, retention } => {
                RETENTION.put(tx, &[], &retention);
                Ok(entries.iter().map(|entry| u64::from(append(tx, None, entry))).sum())
            }
            AuditCommand::AppendOwned { entries, retention } => {
                RETENTION.put(tx, &[], &retention);
                let displaced = entries.iter().map(|(owner, entry)| append(tx, Some(owner), entry));
                Ok(displaced.map(u64::from).sum())
            }
            AuditCommand::Expire => {
                expire(tx);
                Ok(0)
            }
        }
    }

    fn due(tick: &Tick<'_>) -> Vec<AuditCommand> {
        let Some(retention) = RETENTION.get(tick.rows, &[]) else { return Vec::new() };
        let oldest = ENTRIES.list(tick.rows, &[], 1).pop();
        match oldest.map(|oldest| tick.now.since(oldest.position.at)) {
            Some(age) if age >= retention + EXPIRY_SLACK => vec![AuditCommand::Expire],
            Some(_) | None => Vec::new(),
        }
    }
}

impl Growth for AuditCommand {
    fn adds_data(&self) -> bool {
        false
    }
}

/// Which entries a page has. Empty texts match everything.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AuditFilter {
    /// The actor's name or API key.
    pub actor: String,
    /// The [`ActorKind::name`].
    pub kind: String,
    /// The [`AuditOutcome::name`].
    pub outcome: String,
    /// A part of the actor's name, the address, the action, the target or a title, in small
    /// letters.
    pub text: String,
    /// Only what this application did, or what was done to it.
    pub application: Option<AuditedApplication>,
    /// The earliest time.
    pub since: LogTime,
    /// Only entries before this one.
    pub before: Option<AuditPosition>,
}

/// Gives the ids of an entry that have a title, each with that title.
pub type EntryTitles<'a> = dyn Fn(&AuditEntry) -> Vec<(String, String)> + 'a;

impl AuditFilter {
    fn matches(&self, entry: &AuditEntry, titles: &EntryTitles<'_>) -> bool {
        let allows = |wanted: &str, value: &str| wanted.is_empty() || wanted == value;
        let has_text = |field: &String| field.to_lowercase().contains(&self.text);
        let texts = [&entry.actor.name, &entry.address, &entry.action, &entry.target];

        (allows(&self.actor, &entry.actor.name) || self.actor == entry.actor.key)
            && allows(&self.kind, entry.actor.kind.name())
            && allows(&self.outcome, entry.outcome().name())
            && self.application.as_ref().is_none_or(|application| application.is_in(entry))
            && (texts.into_iter().any(has_text)
                || titles(entry).iter().any(|(_, title)| has_text(title)))
    }
}

/// What tells an application's entries from others. Entries do not store their application.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AuditedApplication {
    pub name: ApplicationName,
    /// All API keys that it has had.
    pub keys: Vec<String>,
}

impl AuditedApplication {
    /// Whether one of its keys made the request, or the target has it, its key or a name of it.
    fn is_in(&self, entry: &AuditEntry) -> bool {
        let has_key = |key: &str| self.keys.iter().any(|own| own == key);
        let mut targets = entry.target.split(' ').filter_map(|pair| pair.split_once('='));

        has_key(&entry.actor.key)
            || targets.any(|(field, value)| match field {
                "application" => value == self.name.as_str(),
                "key" => has_key(value),
                // Lists have commas, conversations have colons, and some ids are in quotes.
                _ => value.split([',', ':', '"']).any(|name| self.name.owns(name)),
            })
    }
}

/// Entries, the newest first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AuditPage {
    /// Those that match.
    pub entries: Vec<AuditEntry>,
    /// The [`AuditFilter::before`] of the next page. There may be one after a page that is not
    /// full.
    pub next: Option<AuditPosition>,
}

/// At most `limit` entries that match and have not expired.
#[must_use]
pub fn page(
    rows: &dyn View,
    now: LogTime,
    filter: &AuditFilter,
    limit: usize,
    titles: &EntryTitles<'_>,
) -> AuditPage {
    let retention = RETENTION.get(rows, &[]).unwrap_or_default();
    let is_wanted = |at: LogTime| at >= filter.since && now.since(at) < retention;

    let mut entries = Vec::new();
    let mut before = filter.before;
    let mut scanned = 0;
    loop {
        let entry = ENTRIES.last(rows, &[], before.map(AuditPosition::key).as_deref());
        let Some(entry) = entry.filter(|entry| is_wanted(entry.position.at)) else {
            return AuditPage { entries, next: None };
        };
        if entries.len() == limit || scanned == SCANNED_MAX {
            return AuditPage { entries, next: before };
        }

        scanned += 1;
        before = Some(entry.position);
        if filter.matches(&entry, titles) {
            entries.push(entry);
        }
    }
}

/// Adds an entry unless it is there. Returns whether it pushed another out.
fn append(tx: &mut Transaction<'_>, owner: Option<&str>, entry: &AuditEntry) -> bool {
    let key = entry.position.key();
    if ENTRIES.get(tx, &key).is_some() {
        return false;
    }

    let share = [entry.share() as u8];
    let count = COUNTS.get(tx, &share).unwrap_or(0) + 1;
    ENTRIES.put(tx, &key, entry);
    BY_SHARE.put(tx, &[&share[..], &key].concat(), &entry.position);
    COUNTS.put(tx, &share, &count);
    if let Some(owner) = owner {
        owners::add(tx, entry.share(), owner, entry.position);
    }

    if count <= ENTRIES_PER_SHARE_MAX {
        return false;
    }
    let of_largest_owner = owners::oldest_of_largest(tx, entry.share());
    if let Some(oldest) = of_largest_owner.or_else(|| BY_SHARE.list(tx, &share, 1).pop()) {
        remove(tx, entry.share(), oldest);
    }
    true
}

fn expire(tx: &mut Transaction<'_>) {
    let retention = RETENTION.get(tx, &[]).unwrap_or_default();
    for entry in ENTRIES.list(tx, &[], EXPIRED_MAX) {
        if tx.at.since(entry.position.at) >= retention {
            remove(tx, entry.share(), entry.position);
        }
    }
}

fn remove(tx: &mut Transaction<'_>, share: AuditShare, position: AuditPosition) {
    owners::remove(tx, share, position);

    let share = [share as u8];
    ENTRIES.remove(tx, &position.key());
    BY_SHARE.remove(tx, &[&share[..], &position.key()].concat());

    COUNTS.add(tx, &share, -1);
}
