//! What the hosts of a meeting have decided about a telephone that enters it. It has no token that
//! could carry that, so this is looked up for each call, whichever side has dialled, and each move.

use alloc::{format, string::String, vec, vec::Vec};

use proto::{
    grant::{ParticipantKind, Permission},
    id::{Identity, RoomName},
    level::{Level, Rule},
    media::Source,
    room::Participant,
    store::View,
};
use state_machine::{State, Transaction};
use state_telephony::{
    sip_calls::{self, Direction, Party, PartyDecisions},
    trunks::PhoneNumber,
};

use super::{Visitor, VisitorStatus, visitor, without_sound};

/// The far end of a call, and the room that it enters.
#[derive(Clone, Debug)]
pub struct ArrivingTelephone {
    pub room: RoomName,
    pub identity: Identity,
    /// See [`sip_calls::SipCall::far_number`].
    pub number: Option<PhoneNumber>,
    /// The identity that the number has if this room hides it. That takes a secret of the nodes,
    /// so a domain knows it only as a [`Party`].
    pub hidden_identity: Option<Identity>,
    pub direction: Direction,
    /// The caller has entered the PIN of a meeting.
    pub has_come_by_pin: bool,
    pub level: Level,
}

/// What holds for a telephone that may enter.
#[derive(Clone, Debug)]
pub struct TelephoneDecisions {
    /// The name that the meeting remembers of an inbound caller.
    pub name: Option<String>,
    permission: Option<Permission>,
    is_muted: bool,
}

/// An identity that the far end has, or has had, in a meeting.
struct Alias {
    identity: Identity,
    /// What was decided while the number had it.
    decisions: PartyDecisions,
    /// Only dialling has given it to the number, so its revoked tokens may be somebody else's.
    is_lent: bool,
    /// See [`Party::is_superseded`].
    is_superseded: bool,
}

impl ArrivingTelephone {
    /// `None` if the participant is no call of the cluster.
    pub(super) fn of_participant(
        tx: &Transaction<'_>,
        room: &RoomName,
        who: &Participant,
    ) -> Option<Self> {
        let call = sip_calls::call_of(tx, who).filter(|_| who.kind == ParticipantKind::Sip)?;
        Some(Self {
            room: room.clone(),
            identity: who.identity.clone(),
            number: call.far_number(),
            hidden_identity: None,
            direction: call.direction,
            has_come_by_pin: has_come_by_pin(who),
            level: tx.level,
        })
    }

    /// The identities in the meeting that are this number's now.
    #[must_use]
    pub fn identities(&self, state: &State, rows: &dyn View) -> Vec<Identity> {
        let held = self.aliases(state, rows).into_iter().filter(|alias| !alias.is_superseded);
        held.map(|alias| alias.identity).collect()
    }

    /// `None`: a host keeps the number out.
    #[must_use]
    pub fn decisions(&self, state: &State, rows: &dyn View) -> Option<TelephoneDecisions> {
        let aliases = self.aliases(state, rows);
        let visitors: Vec<Visitor> = match state.admissions.of(&self.room) {
            Some(admission) => {
                aliases.iter().map(|alias| visitor(rows, admission, &alias.identity)).collect()
            }
            None => Vec::new(),
        };
        let is_inbound = self.direction == Direction::Inbound;
        let standing_of = |alias: &Alias| {
            state.standing(&self.room, &alias.identity).filter(|_| !alias.is_superseded)
        };
        let is_kept_out = aliases.iter().any(|alias| {
            alias.decisions.is_kept_out || standing_of(alias).is_some_and(|it| it.is_kept_out)
        });
        if is_kept_out || (is_inbound && self.was_removed(state, &aliases, &visitors)) {
            return None;
        }

        // What an identity got before the number had it counts only while the number has nothing.
        let latest = aliases.iter().find_map(|alias| alias.decisions.permission.clone());
        let permission =
            latest.or_else(|| aliases.iter().find_map(|it| standing_of(it)?.permission.clone()));
        let is_muted = aliases.iter().zip(&visitors).any(|(alias, visitor)| {
            alias.decisions.muted.unwrap_or(visitor.muted && !alias.is_superseded)
        });
        // The name of another identity may show a number that this call hides.
        let own = visitors.first().filter(|own| is_inbound && !own.name.is_empty());
        Some(TelephoneDecisions { name: own.map(|own| own.name.clone()), permission, is_muted })
    }

    /// Its own identity, and then those that other calls give the same number. Identities are
    /// LiveKit's, so they depend on how the number is written, on whether it is hidden, and on the
    /// back end that has dialled it.
    fn aliases(&self, state: &State, rows: &dyn View) -> Vec<Alias> {
        let mut aliases = vec![Alias::new(self.identity.clone())];
        let Some(number) = &self.number else { return aliases };

        let digits = number.as_str();
        let shown = [format!("sip_+{digits}"), format!("sip_{digits}")].map(Identity::from);
        let derived = shown.into_iter().chain(self.hidden_identity.clone()).map(Alias::new);
        let meeting = state.meeting(&self.room).main_room().clone();
        let noted = sip_calls::parties(rows, &meeting, number);

        for alias in derived.chain(noted.into_iter().map(Alias::from)) {
            match aliases.iter_mut().find(|known| known.identity == alias.identity) {
                Some(known) => known.decisions = alias.decisions,
                None => aliases.push(alias),
            }
        }
        if self.level.has(Rule::NumberForms) {
            // As of a former identity, their decisions count, and their seats do not.
            let others = sip_calls::parties_of_other_forms(rows, &meeting, number).into_iter();
            aliases.extend(others.map(|party| Alias { is_superseded: true, ..party.into() }));
        }
        aliases
    }

    /// Whether the server API has removed the caller from an open meeting, and no host has admitted
    /// them since. It revokes tokens, and a caller has none. A room without an admission record
    /// counts only for a meeting's PIN, because back ends hang up that way.
    fn was_removed(&self, state: &State, aliases: &[Alias], visitors: &[Visitor]) -> bool {
        let room = &self.room;
        let own_opening = || state.rooms.room(room).map(|open| open.created_at);
        let Some(opened_at) = state.meeting(room).opened_at().or_else(own_opening) else {
            return false;
        };
        let is_revoked = |alias: &Alias| {
            let revoked = state.revoked_tokens(room, &alias.identity);
            !alias.is_lent && revoked.issued_before_s > opened_at.as_secs()
        };
        let is_removed_party = aliases.iter().any(|it| it.decisions.is_removed_since(opened_at));
        if visitors.is_empty() {
            return self.has_come_by_pin && (is_removed_party || aliases.iter().any(is_revoked));
        }
        let mut pairs = aliases.iter().zip(visitors);
        is_removed_party
            || pairs.any(|(alias, visitor)| {
                visitor.status != VisitorStatus::Admitted && is_revoked(alias)
            })
    }
}

impl TelephoneDecisions {
    /// The permission of a new call, in the place of the one that its rule or its request gives.
    #[must_use]
    pub fn replace(&self, granted: &Permission) -> Permission {
        let permission = self.permission.as_ref().unwrap_or(granted);
        if self.is_muted { without_sound(permission) } else { permission.clone() }
    }

    /// The permission of a call that is under way. An older decision of this meeting gives nothing
    /// back that another has taken.
    #[must_use]
    pub fn restrict(&self, brought: &Permission) -> Permission {
        let mut permission = self.replace(brought);
        permission.can_subscribe &= brought.can_subscribe;
        permission.can_publish &= brought.can_publish;
        permission.can_publish_data &= brought.can_publish_data;
        let gains_sound = permission.allows_source(Source::Microphone)
            && !brought.allows_source(Source::Microphone);
        if gains_sound { without_sound(&permission) } else { permission }
    }
}

impl Alias {
    fn new(identity: Identity) -> Self {
        Self {
            identity,
            decisions: PartyDecisions::default(),
            is_lent: false,
            is_superseded: false,
        }
    }
}

impl From<Party> for Alias {
    fn from(Party { identity, decisions, is_superseded, .. }: Party) -> Self {
        Self { identity, decisions, is_lent: true, is_superseded }
    }
}

/// Whether a caller has entered the PIN of a meeting, which may have ended since.
pub(super) fn has_come_by_pin(who: &Participant) -> bool {
    who.attributes.get("sip.ruleID").is_some_and(|rule| rule == "meeting")
}
