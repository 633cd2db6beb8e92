//! The standing of each person in a meeting: the one record by which all their tokens are judged.
//!
//! A meeting is a main room with its breakout rooms, and `meeting` here is the main room's name.
//! Most people have no standing, which means that their tokens *hold*: they are valid. Invite
//! links, and the logins of a room's owner, have standings like people. This module stores the
//! records, in rows and in memory, and [`crate::standings`] checks the token of every request
//! against them. The reasons for the design are in decision 19 of docs/decisions.
//!
//! # Endings
//!
//! An *ending* removes a person or revokes a link. **Each ending has a later time than all before
//! it, in any meeting.** A token that Stoa signs lists its *sources*, the links and people that it
//! came through, and has *seen* the time of the last ending. A later ending of its bearer ends it.
//! So does a later ending of a source, unless the bearer, or a person between that source and the
//! bearer, has been in the call since then. Such a visit *spares* the token.
//!
//! ```text
//! event                           what is stored            Ann's token   Bob's token
//! both get tokens from a link     (the last ending is 40)   has seen 40   has seen 40
//! Ann joins                                                 holds         holds
//! the link is revoked at 70       link: ended_at 70         holds         ended
//! Ann leaves at 90                Ann: inside_until 70      holds         ended
//! the main room closes            Ann: blank, so deleted    ended         ended
//! ```
//!
//! # What is forgotten when
//!
//! | moment | what goes |
//! |---|---|
//! | the main room closes | who has been in the call, and as what: [`forget_visits`] |
//! | the meeting is over | what its hosts have decided: [`forget_decisions`] |
//! | the standing expires | all of it, `ended_at` and `revoked` too |
//!
//! A meeting is over when its room is deleted or ended for all, or has been closed for ten minutes.
//! Expiry has no timer: each [`change`] first deletes a few expired standings, of any meeting. A
//! standing that says nothing is *blank*, and is never stored.
//!
//! # Limits
//!
//! The table is bounded, and evicts nothing: that would bring ended tokens back. Instead it stops
//! taking new standings, the least important first ([`StandingTier`]).

use alloc::{format, vec::Vec};
use core::time::Duration;

use proto::{
    grant::Permission,
    id::{Identity, RoomName},
    im::SessionId,
    level::Rule,
    room::command::RevokedTokens,
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_rooms::shared::{SharedMap, SharedSet};

use crate::{
    Table, Transaction, admission_table,
    application_sweep::Sweep,
    endings,
    hosting::HostRoles,
    key,
    rooms::{RoomDomainEvent, Rooms},
};

/// A standing is kept for as long after its last change as an invite link can last.
const KEPT_FOR: Duration = Duration::from_secs(30 * 86_400);
/// The visit of a guest is kept for as long as a token of theirs can last.
const VISIT_KEPT_FOR: Duration = Duration::from_secs(7 * 3_600);
/// Standings that one change forgets at most.
const EXPIRIES_MAX: usize = 16;
/// Most standings of one meeting.
pub const STANDINGS_OF_MEETING_MAX: usize = 32_768;
/// Most standings of all meetings.
pub const STANDINGS_MAX: usize = 524_288;
/// Until a meeting has this many standings, its decisions may use all of [`STANDINGS_MAX`]. So
/// other meetings cannot crowd out its first decisions with theirs.
const RESERVE_OF_MEETING: usize = 64;
/// What the identity of a login begins with.
const LOGIN_PREFIX: &str = "stoa:login:";

/// By meeting and identity.
const STANDINGS: Table<Standing> = Table::with_tag(admission_table::TAG, 3);
/// The one row of [`StandingTable::last_ending`].
const LAST_ENDING: Table<LogTime> = Table::with_tag(admission_table::TAG, 4);

/// What a person, or an invite link, may still do in a meeting.
///
/// This is the stored row, so its fields keep their order. For where a person is, ask
/// [`Meeting::whereabouts`](crate::meeting::Meeting::whereabouts).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Standing {
    meeting: RoomName,
    identity: Identity,
    /// The time of the last ending of this person or link. Tokens that are made later hold.
    pub ended_at: Option<LogTime>,
    /// Tokens that are revoked by their dates, as those of back ends are. Each room has such a
    /// list. In a meeting with breakout rooms, this copy makes it hold in all of them.
    pub revoked: RevokedTokens,
    /// The table's last ending when the person last left a room of the meeting. The hosts could
    /// see them until then, so no ending of a source up to this time counts against their
    /// tokens.
    pub inside_until: Option<LogTime>,
    /// A host keeps the person out, whatever token they bring. The decision records an ending too,
    /// so earlier tokens stay ended when this is cleared.
    pub is_kept_out: bool,
    /// The breakout room that the person is assigned to, and so may enter. It may have ended.
    pub breakout: Option<RoomName>,
    /// The permission that a host has set. It replaces that of the tokens that Stoa has signed.
    pub permission: Option<Permission>,
    /// Whether the person is a host or a co-host.
    pub roles: HostRoles,
    /// The person has asked to go to the main room. Their next move then leaves `breakout` set, so
    /// that they may go back; any other move out of that room clears it.
    pub is_stepping_out: bool,
    /// The person is a co-host whose last session ended because its node failed or stopped.
    pub was_cut_off: bool,
    /// The [logins](login_identity) by which a room's owner may be in the call, the newest last.
    pub logins: Vec<Identity>,
    /// When the standing expires.
    kept_until: LogTime,
}

/// Why a standing is written, which decides how full the table may be if it is a new one. The
/// fractions are of both [`STANDINGS_OF_MEETING_MAX`] and [`STANDINGS_MAX`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StandingTier {
    /// A join or a departure: up to a quarter. Anybody with a link can cause any number of these,
    /// and a missing one grants nothing.
    Visit,
    /// A host's decision: up to three quarters. A host can cause any number of these.
    Decision,
    /// An ending, or a decision whose capacity the caller has checked: up to the limits, so that
    /// those who are in the call can still be removed. Keeping out an absent person is checked as
    /// a `Decision`, and refused if that tier is full.
    Removal,
}

/// The standings of all meetings.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StandingTable {
    meetings: SharedMap<RoomName, SharedMap<Identity, Standing>>,
    /// The first to expire first; derived from `meetings`.
    expiries: SharedSet<(LogTime, RoomName, Identity)>,
    last_ending: LogTime,
}

impl Standing {
    fn blank(meeting: &RoomName, identity: &Identity) -> Self {
        Self {
            meeting: meeting.clone(),
            identity: identity.clone(),
            ended_at: None,
            revoked: RevokedTokens::default(),
            inside_until: None,
            is_kept_out: false,
            breakout: None,
            permission: None,
            roles: HostRoles::default(),
            is_stepping_out: false,
            was_cut_off: false,
            logins: Vec::new(),
            kept_until: LogTime(0),
        }
    }

    fn is_blank(&self) -> bool {
        *self == Self { kept_until: self.kept_until, ..Self::blank(&self.meeting, &self.identity) }
    }

    fn row_key(&self) -> Vec<u8> {
        key(&[self.meeting.as_str(), self.identity.as_str()])
    }
}

impl StandingTable {
    pub(crate) fn read(rows: &dyn View) -> Self {
        let last_ending = LAST_ENDING.get(rows, &[]).unwrap_or_default();
        let mut table = Self { last_ending, ..Self::default() };
        for standing in STANDINGS.list(rows, &[], usize::MAX) {
            table.insert(standing);
        }
        table
    }

    /// The standing of an identity in the meeting of this main room.
    #[must_use]
    pub fn get(&self, meeting: &RoomName, identity: &Identity) -> Option<&Standing> {
        self.meetings.get(meeting)?.get(identity)
    }

    /// All standings in the meeting of this main room.
    pub fn of_meeting<'a>(
        &'a self,
        meeting: &RoomName,
    ) -> impl Iterator<Item = (&'a Identity, &'a Standing)> + use<'a> {
        self.meetings.get(meeting).into_iter().flat_map(|standings| standings.iter())
    }

    /// The time of the last ending in any meeting. Every later one has a later time.
    #[must_use]
    pub const fn last_ending(&self) -> LogTime {
        self.last_ending
    }

    /// The number of standings in all meetings, of at most [`STANDINGS_MAX`].
    #[must_use]
    pub fn count(&self) -> usize {
        self.expiries.size()
    }

    /// Whether anybody has a standing in the meeting of this main room.
    pub fn has_meeting(&self, meeting: &RoomName) -> bool {
        self.meetings.get(meeting).is_some()
    }

    /// Whether a standing exists, or the limits of its tier allow a new one.
    pub fn has_capacity(
        &self,
        meeting: &RoomName,
        identity: &Identity,
        tier: StandingTier,
    ) -> bool {
        let eighths = match tier {
            StandingTier::Visit => 2,
            StandingTier::Decision => 6,
            StandingTier::Removal => 8,
        };
        let in_meeting = self.meetings.get(meeting).map_or(0, |standings| standings.len());
        let has_reserve = tier != StandingTier::Visit && in_meeting < RESERVE_OF_MEETING;
        let total_max = if has_reserve { STANDINGS_MAX } else { STANDINGS_MAX / 8 * eighths };

        self.get(meeting, identity).is_some()
            || (in_meeting < STANDINGS_OF_MEETING_MAX / 8 * eighths && self.count() < total_max)
    }

    fn insert(&mut self, standing: Standing) {
        let Standing { meeting, identity, kept_until, .. } = standing.clone();
        let mut standings = self.meetings.get(&meeting).cloned().unwrap_or_default();
        standings.insert(identity.clone(), standing);
        self.meetings.insert(meeting.clone(), standings);
        self.expiries.insert((kept_until, meeting, identity));
    }

    fn remove(&mut self, meeting: &RoomName, identity: &Identity) {
        let Some(standings) = self.meetings.get_mut(meeting) else { return };
        let Some(standing) = standings.remove(identity) else { return };
        if standings.is_empty() {
            self.meetings.remove(meeting);
        }
        self.expiries.remove(&(standing.kept_until, standing.meeting, standing.identity));
    }
}

/// Edits a standing, or a blank one, extends its life, and has the nodes check tokens again.
///
/// The edit is dropped silently if the cluster's level lacks [`Rule::Standings`], or if the
/// standing is new and its tier is full. To know that, ask [`StandingTable::has_capacity`] first.
pub fn change(
    tx: &mut Transaction<'_>,
    meeting: &RoomName,
    identity: &Identity,
    tier: StandingTier,
    edit: impl FnOnce(&mut Standing),
) {
    if !tx.level.has(Rule::Standings) {
        return;
    }
    forget_expired(tx);

    let table = &tx.state().standings;
    let before = table.get(meeting, identity).cloned();
    let before = before.unwrap_or_else(|| Standing::blank(meeting, identity));
    let mut standing = before.clone();
    edit(&mut standing);
    let stays_blank = standing.is_blank() && before.is_blank();
    if stays_blank || !table.has_capacity(meeting, identity, tier) {
        return;
    }

    // A host's visit also spares the links that they have made, so it must last as long as those.
    let is_brief = tier == StandingTier::Visit && !may_have_made_links(identity);
    let kept_for = if is_brief { VISIT_KEPT_FOR } else { KEPT_FOR };
    standing.kept_until = before.kept_until.max(tx.at + kept_for);

    // An ending also reaches the tokens that others got through this identity. Visits are frequent,
    // so their callers announce those that matter.
    if standing.ended_at != before.ended_at {
        announce_change(tx, meeting, None);
    } else if tier != StandingTier::Visit {
        announce_change(tx, meeting, Some(identity));
    }
    save(tx, standing);
}

/// Whether somebody came by a hosts' link, and so may have passed their sources on.
pub fn may_have_made_links(identity: &Identity) -> bool {
    identity.as_str().starts_with("host-")
}

/// The source, in a token's lineage, that stands for a login of a room's owner. `None` stands for
/// all tokens that a back end has signed for the account.
#[must_use]
pub fn login_identity(login: Option<SessionId>) -> Identity {
    login.map_or_else(|| LOGIN_PREFIX.into(), |login| format!("{LOGIN_PREFIX}{}", login.0).into())
}

/// Whether a source is a [`login_identity`].
#[must_use]
pub fn is_login(source: &Identity) -> bool {
    source.as_str().starts_with(LOGIN_PREFIX)
}

/// Has every node check again the tokens of open connections, such as chat sockets: those of one
/// bearer, or with `None` all in the meeting.
pub fn announce_change(tx: &mut Transaction<'_>, meeting: &RoomName, bearer: Option<&Identity>) {
    let event =
        RoomDomainEvent::RightsChanged { meeting: meeting.clone(), bearer: bearer.cloned() };
    tx.emit::<Rooms>([event].into());
}

/// Records an ending of a person or a link, and ends the person's egresses and ingresses. This
/// disconnects nobody from the call, and does not keep them from coming back with a new token.
pub fn end(tx: &mut Transaction<'_>, meeting: &RoomName, identity: &Identity) {
    if !tx.level.has(Rule::Standings) {
        return;
    }

    let at = next_ending(tx);
    change(tx, meeting, identity, StandingTier::Removal, |standing| {
        standing.ended_at = Some(at);
        standing.roles.is_co_host = false;
    });
    endings::end_participant(tx, meeting, identity);
}

/// Returns the time of a new ending, which is later than what any token so far has seen.
pub fn next_ending(tx: &mut Transaction<'_>) -> LogTime {
    // Two endings can fall into one tick of the log's clock.
    let at = tx.at.max(LogTime(tx.state().standings.last_ending.0 + 1));
    tx.state_mut().standings.last_ending = at;
    LAST_ENDING.put(tx, &[], &at);
    at
}

/// Sets when a standing expires. Unlike [`change`] this can shorten its life, which is safe only
/// if no token that it ends would hold after that time.
pub fn keep_only_for(
    tx: &mut Transaction<'_>,
    meeting: &RoomName,
    identity: &Identity,
    kept_for: Duration,
) {
    if let Some(standing) = tx.state().standings.get(meeting, identity).cloned() {
        save(tx, Standing { kept_until: tx.at + kept_for, ..standing });
    }
}

/// Forgets what holds only until a meeting is over.
pub fn forget_decisions(tx: &mut Transaction<'_>, meeting: &RoomName) {
    // Co-hosts lose rights here. Nodes get the event after the whole command, so it may come first.
    if tx.state().standings.of_meeting(meeting).any(|(_, person)| person.roles.is_co_host) {
        announce_change(tx, meeting, None);
    }
    change_all(tx, meeting, |standing| {
        standing.is_kept_out = false;
        standing.breakout = None;
        standing.permission = None;
        standing.roles.is_co_host = false;
        standing.is_stepping_out = false;
    });
}

/// Forgets who has been in the call, when the main room closes. That ends the tokens that a visit
/// had spared: in a room that their bearers open again, no host would see them.
pub fn forget_visits(tx: &mut Transaction<'_>, meeting: &RoomName) {
    change_all(tx, meeting, |standing| {
        standing.inside_until = None;
        standing.roles.by_token = false;
        // A room also closes when its node is lost. Co-hosts who were cut off that way keep their
        // role through this one closing.
        standing.roles.is_co_host &= core::mem::take(&mut standing.was_cut_off);
        standing.logins.clear();
    });
    announce_change(tx, meeting, None);
}

/// Edits every standing of a meeting, without extending its life or announcing anything.
fn change_all(tx: &mut Transaction<'_>, meeting: &RoomName, edit: fn(&mut Standing)) {
    let Some(standings) = tx.state().standings.meetings.get(meeting).cloned() else { return };
    for before in standings.values() {
        let mut standing = before.clone();
        edit(&mut standing);
        if standing != *before {
            save(tx, standing);
        }
    }
}

fn forget_expired(tx: &mut Transaction<'_>) {
    // The set is persistent: this copies no entry.
    let expiries = tx.state().standings.expiries.clone();
    let now = tx.at;
    for (_, meeting, identity) in expiries.iter().take_while(|due| due.0 <= now).take(EXPIRIES_MAX)
    {
        save(tx, Standing::blank(meeting, identity));
    }
}

/// Writes a standing to its row and to memory, or deletes a blank one from both.
fn save(tx: &mut Transaction<'_>, standing: Standing) {
    tx.state_mut().standings.remove(&standing.meeting, &standing.identity);
    if standing.is_blank() {
        STANDINGS.remove(tx, &standing.row_key());
    } else {
        STANDINGS.put(tx, &standing.row_key(), &standing);
        tx.state_mut().standings.insert(standing);
    }
}

/// Whether a row is a standing.
#[must_use]
pub fn is_standing_row(row: &[u8]) -> bool {
    row.starts_with(&STANDINGS.prefix())
}

/// Records the endings that a later backup has and these rows lack, and returns their number.
pub fn repeat_endings(tx: &mut Transaction<'_>, later: &dyn View) -> usize {
    let mut count = 0;
    for standing in STANDINGS.list(later, &[], usize::MAX) {
        let Standing { meeting, identity, ended_at, revoked, .. } = standing;
        let own = tx.state().standings.get(&meeting, &identity);
        if ended_at <= own.and_then(|own| own.ended_at) {
            continue;
        }

        change(tx, &meeting, &identity, StandingTier::Removal, |own| {
            own.ended_at = ended_at;
            own.revoked = own.revoked.union(revoked);
        });
        count += 1;
    }

    // New tokens must have seen these endings, or they would be ended at once.
    if count > 0 && tx.level.has(Rule::Standings) {
        next_ending(tx);
    }
    count
}

/// Removes the standings of an application's meetings.
pub fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
    sweep.remove_owned(
        tx,
        &STANDINGS,
        |standing| standing.meeting.as_str(),
        |tx, _, standing| save(tx, Standing::blank(&standing.meeting, &standing.identity)),
    );
}
