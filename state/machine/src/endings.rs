//! What API keys, operators and hosts have set up for others, and its end with them.
//!
//! A *maker* is an API key, an operator during one unbroken span of its rights, or a participant
//! until their removal. The *provenance* of a request is the makers behind it. A request that may
//! make something lasting enters the log [wrapped](wrap) in its provenance, so the *thing* and its
//! makers are stored by one transaction.
//!
//! The domain of a thing calls [`note`] where it makes one and [`forget`] where it removes one, and
//! removes it in [`Domain::follow_ending`]. The command that ends a maker does the first page of
//! that, and the leader has the other pages done at once.
//!
//! What a user has made after logging in by a password has no maker, and no row here. Nor has what
//! is older than [`Rule::Endings`].

use alloc::{
    collections::BTreeMap,
    string::{String, ToString as _},
    vec,
    vec::Vec,
};
use core::mem;

use proto::{
    error::NodeError,
    id::{EgressId, Identity, IngressId, RoomName, StreamName},
    im::{ClientKey, DeviceId, GroupId, SessionId, UserId},
    level::Rule,
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use crate::{
    Domain, Growth, State, Table, Tick, Transaction, Unreadable, key, table::encode,
    withdrawal_table,
};

/// Most makers of one thing. A further one takes the place of the earliest.
const MAKERS_MAX: usize = 16;
/// Things that one command ends. Other commands wait meanwhile.
const ENDED_MAX: usize = 64;
/// Things of one maker that are counted in the answer to its ending.
const COUNTED_MAX: usize = 100_000;

/// The first bytes in the encodings of [`Thing::ScheduledMessage`], [`Thing::Ingress`] and
/// [`Thing::Job`], which act without a request.
const PAUSING_KINDS: [u8; 3] = [1, 5, 8];
/// Those of [`Thing::Egress`] and [`Thing::AutoEgress`].
const EGRESS_KINDS: [u8; 2] = [6, 7];

/// By thing.
const PROVENANCES: Table<Provenance> = Table::of::<Endings>(0);
/// By maker and thing.
const MADE: Table<Thing> = Table::of::<Endings>(1);
/// By maker: those that have ended, and still have things.
const UNFINISHED: Table<Maker> = Table::of::<Endings>(2);

/// Somebody who can end. The encoding is stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Maker {
    /// The API key of this name, until it is revoked or [withdrawn](crate::withdrawals).
    Key(String),
    /// An operator, until it is removed, disabled or demoted.
    Operator {
        name: String,
        /// A second since 1970 at which it had its rights.
        since_s: u64,
    },
    /// A participant, until they are removed from their meeting.
    Participant {
        /// Its main room.
        meeting: RoomName,
        identity: Identity,
        /// Their latest removal before the request, after which they have come back.
        removed_at: Option<LogTime>,
    },
}

/// The makers behind a request or a thing, which ends with any of them. The default has none.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Provenance(Vec<Maker>);

/// Something that would outlast the token of the request which made it. The encoding is stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Thing {
    /// A chat login.
    Login(UserId, SessionId),
    /// A user's scheduled message.
    ScheduledMessage(UserId, ClientKey),
    /// A device's push target.
    PushTarget(UserId, DeviceId),
    /// The invitation link of the group with this id.
    GroupLink(GroupId),
    /// The join token with this id.
    JoinToken([u8; 4]),
    /// An ingress.
    Ingress(IngressId),
    /// An egress that runs.
    Egress(EgressId),
    /// The request by which an open room starts egresses.
    AutoEgress(RoomName),
    /// An unfinished job that a request has queued, such as a pull or a stream's targets.
    Job { kind: String, name: String },
    /// The short link of an owned room.
    ShortLink(RoomName),
    /// The meeting's PIN with this digest.
    MeetingPin([u8; 32]),
    /// The key of an owned stream.
    StreamKey(StreamName),
    /// The short link of an owned stream.
    StreamLink(StreamName),
    /// The link of the recording with this id.
    RecordingLink(String),
}

/// Ends the next page of things whose makers have ended. Its encoding is empty, which tells it from
/// a [wrapped](wrap) command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ContinueEndings;

/// The domain of endings. An event says that a maker has ended.
pub struct Endings;

impl Domain for Endings {
    const TAG: u8 = 76;
    const TRACE_NAME: &'static str = "state::endings::Endings";
    type Command = ContinueEndings;
    type Output = ();
    type Reject = NodeError;
    type Event = ();

    fn apply(tx: &mut Transaction<'_>, _: ContinueEndings) -> Result<(), NodeError> {
        if let Some(maker) = UNFINISHED.list(tx, &[], 1).pop() {
            end_page(tx, &maker);
            tx.wake_leader();
        }
        Ok(())
    }

    fn due(tick: &Tick<'_>) -> Vec<ContinueEndings> {
        UNFINISHED.list(tick.rows, &[], 1).iter().map(|_| ContinueEndings).collect()
    }
}

impl Growth for ContinueEndings {
    fn adds_data(&self) -> bool {
        false
    }
}

impl Maker {
    /// A participant in the meeting of a room, from now on.
    #[must_use]
    pub fn participant(state: &State, room: &RoomName, identity: &Identity) -> Self {
        Self::Participant {
            meeting: state.meeting(room).main_room().clone(),
            identity: identity.clone(),
            removed_at: state.standing(room, identity).and_then(|own| own.ended_at),
        }
    }

    fn has_ended(&self, state: &State) -> bool {
        match self {
            Self::Key(name) => {
                state.api_keys.is_revoked(name) || state.withdrawn_keys.contains(name)
            }
            Self::Operator { name, since_s } => {
                state.operators.has_lost_rights_since(name, *since_s)
            }
            Self::Participant { meeting, identity, removed_at } => {
                state.standings.get(meeting, identity).and_then(|own| own.ended_at) > *removed_at
            }
        }
    }

    /// The same, with an operator dated at the beginning of its span, as its end will name it.
    fn canonical(self, state: &State) -> Self {
        let Self::Operator { name, since_s } = self else { return self };
        let since_s = state.operators.rights_since_s(&name).map_or(since_s, |at| at.min(since_s));
        Self::Operator { name, since_s }
    }

    fn key(&self) -> Vec<u8> {
        match self {
            Self::Key(name) => key(&["key", name]),
            Self::Operator { name, since_s } => key(&["operator", name, &since_s.to_string()]),
            Self::Participant { meeting, identity, .. } => {
                key(&["participant", meeting.as_str(), identity.as_str()])
            }
        }
    }
}

impl Thing {
    /// Whether it acts without a request, and so must pause while its key is withdrawn.
    pub(crate) const fn can_pause(&self) -> bool {
        matches!(self, Self::ScheduledMessage(..) | Self::Ingress(_) | Self::Job { .. })
    }

    /// What several of its kind are called in the API.
    const fn kind(&self) -> &'static str {
        match self {
            Self::Login(..) => "logins",
            Self::ScheduledMessage(..) => "scheduledMessages",
            Self::PushTarget(..) => "pushTargets",
            Self::JoinToken(_) => "joinTokens",
            Self::Ingress(_) => "ingresses",
            Self::Egress(_) | Self::AutoEgress(_) => "egresses",
            Self::Job { .. } => "jobs",
            Self::MeetingPin(_) => "pins",
            Self::StreamKey(_) => "streamKeys",
            Self::GroupLink(_)
            | Self::ShortLink(_)
            | Self::StreamLink(_)
            | Self::RecordingLink(_) => "links",
        }
    }
}

impl Provenance {
    /// That of a request which only an API key stands behind.
    #[must_use]
    pub fn of_key(name: &str) -> Self {
        Self(vec![Maker::Key(name.into())])
    }

    /// The same with one more maker.
    #[must_use]
    pub fn with(mut self, maker: Maker) -> Self {
        self.0.retain(|known| *known != maker);
        if self.0.len() >= MAKERS_MAX {
            self.0.remove(0);
        }
        self.0.push(maker);
        self
    }

    /// The makers of both.
    #[must_use]
    pub fn and(self, later: Self) -> Self {
        later.0.into_iter().fold(self, Self::with)
    }

    /// Whether it has no maker, and so never ends.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether this is one of its makers.
    #[must_use]
    pub fn contains(&self, maker: &Maker) -> bool {
        self.0.contains(maker)
    }

    /// The names of the API keys among its makers.
    pub(crate) fn keys(&self) -> impl Iterator<Item = &str> {
        self.0.iter().filter_map(|maker| match maker {
            Maker::Key(name) => Some(name.as_str()),
            Maker::Operator { .. } | Maker::Participant { .. } => None,
        })
    }

    /// Whether one of its makers has ended.
    #[must_use]
    pub fn has_ended(&self, state: &State) -> bool {
        self.0.iter().any(|maker| maker.has_ended(state))
    }

    /// Its form in tokens and links.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        encode(self)
    }

    /// Reads [that form](Self::to_bytes). `None` also for more makers than a provenance can have.
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        postcard::from_bytes::<Self>(bytes).ok().filter(|read| read.0.len() <= MAKERS_MAX)
    }
}

/// An encoded command of any domain, with the provenance of its request before it. It has the
/// result of that command. Needs [`Rule::Endings`].
#[must_use]
pub fn wrap(provenance: &Provenance, command: &[u8]) -> Vec<u8> {
    [&[Endings::TAG][..], &provenance.to_bytes(), command].concat()
}

/// The provenance of a log entry, which is empty unless it is [wrapped](wrap), and its command.
pub(crate) fn unwrap(entry: &[u8]) -> Result<(Provenance, &[u8]), Unreadable> {
    match entry {
        [Endings::TAG, wrapped @ ..] if !wrapped.is_empty() => {
            postcard::take_from_bytes(wrapped).map_err(|_| Unreadable::Malformed(Endings::TAG))
        }
        command => Ok((Provenance::default(), command)),
    }
}

/// The makers of a thing.
#[must_use]
pub fn provenance_of(rows: &dyn View, thing: &Thing) -> Provenance {
    PROVENANCES.get(rows, &encode(thing)).unwrap_or_default()
}

/// How many things of each kind would end with a maker, which is named as for [`end`].
#[must_use]
pub fn count_made(rows: &dyn View, maker: &Maker) -> BTreeMap<String, u64> {
    let mut counts = BTreeMap::new();
    for thing in MADE.list(rows, &maker.key(), COUNTED_MAX) {
        *counts.entry(thing.kind().into()).or_default() += 1;
    }
    counts
}

/// Whether a maker has any thing.
pub(crate) fn has_things(rows: &dyn View, maker: &Maker) -> bool {
    !MADE.list(rows, &maker.key(), 1).is_empty()
}

/// A maker's things that [can pause](Thing::can_pause).
pub(crate) fn pausing_things_of(rows: &dyn View, maker: &Maker) -> Vec<Thing> {
    things_of(rows, maker, &PAUSING_KINDS)
}

/// A maker's things of some kinds. Its other things, of which there may be millions, are not read.
fn things_of(rows: &dyn View, maker: &Maker, kinds: &[u8]) -> Vec<Thing> {
    let of_kind = |kind: &u8| MADE.list(rows, &[maker.key(), vec![*kind]].concat(), usize::MAX);
    kinds.iter().flat_map(of_kind).collect()
}

/// Notes that the request of this transaction has made a thing. The makers of an earlier one with
/// its name no longer count.
pub fn note(tx: &mut Transaction<'_>, thing: &Thing) {
    let provenance = tx.provenance.clone();
    set_provenance(tx, thing, provenance);
}

/// Notes that the request has added to a thing, which then ends with its makers too.
pub(crate) fn note_addition(tx: &mut Transaction<'_>, thing: &Thing) {
    let provenance = provenance_of(tx, thing).and(tx.provenance.clone());
    set_provenance(tx, thing, provenance);
}

/// Notes that one thing has come from another, and ends with that one's makers.
pub(crate) fn note_descent(tx: &mut Transaction<'_>, thing: &Thing, source: &Thing) {
    let provenance = provenance_of(tx, source);
    set_provenance(tx, thing, provenance);
}

/// Notes that a thing is gone.
pub fn forget(tx: &mut Transaction<'_>, thing: &Thing) {
    set_provenance(tx, thing, Provenance::default());
}

fn set_provenance(tx: &mut Transaction<'_>, thing: &Thing, provenance: Provenance) {
    if !tx.level.has(Rule::Endings) {
        return;
    }
    let makers = provenance.0.into_iter().map(|maker| maker.canonical(tx.state()));
    let after = Provenance(makers.collect());
    let before = provenance_of(tx, thing);
    if after == before {
        return;
    }

    let name = encode(thing);
    let row_of = |maker: &Maker| [maker.key().as_slice(), &name].concat();
    before.0.iter().for_each(|maker| MADE.remove(tx, &row_of(maker)));
    after.0.iter().for_each(|maker| MADE.put(tx, &row_of(maker), thing));
    PROVENANCES.put_or_remove(tx, &name, &after);
    withdrawal_table::follow_makers(tx, thing, &after);
}

/// Ends all that a maker has made. An operator is named with the beginning of its span.
pub fn end(tx: &mut Transaction<'_>, maker: &Maker) {
    if tx.level.has(Rule::Endings) {
        tx.emit::<Endings>(vec![()]);
        end_page(tx, maker);
    }
}

/// Ends what a participant has made. Their tokens end with their standing, so this has no event.
pub(crate) fn end_participant(tx: &mut Transaction<'_>, meeting: &RoomName, identity: &Identity) {
    if tx.level.has(Rule::Endings) {
        end_page(tx, &Maker::participant(tx.state(), meeting, identity));
    }
}

/// Follows a wrapped command. Its maker may have ended after the request's token was checked.
pub(crate) fn end_latecomers(tx: &mut Transaction<'_>) {
    for maker in mem::take(&mut tx.provenance).0 {
        if matches!(&maker, Maker::Key(name) if tx.state().withdrawn_keys.contains(name)) {
            end_egresses_of(tx, &maker);
        } else if maker.has_ended(tx.state()) {
            end_page(tx, &maker);
        }
    }
}

/// Stops a maker's egresses, and its requests for automatic ones.
pub(crate) fn end_egresses_of(tx: &mut Transaction<'_>, maker: &Maker) {
    for thing in things_of(tx, maker, &EGRESS_KINDS) {
        end_thing(tx, &thing);
    }
}

/// Has the domain of a thing remove it.
fn end_thing(tx: &mut Transaction<'_>, thing: &Thing) {
    forget(tx, thing);
    tx.domains.iter().for_each(|domain| (domain.follow_ending)(tx, thing));
}

fn end_page(tx: &mut Transaction<'_>, maker: &Maker) {
    let name = maker.key();
    for thing in MADE.list(tx, &name, ENDED_MAX) {
        end_thing(tx, &thing);
    }

    if has_things(tx, maker) {
        UNFINISHED.put(tx, &name, maker);
        tx.wake_leader();
    } else if UNFINISHED.get(tx, &name).is_some() {
        UNFINISHED.remove(tx, &name);
    }
}
