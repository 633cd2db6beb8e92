//! Automatic egress: a room starts egresses for itself, its participants and its tracks.
//!
//! An *egress* records or streams a room's media. A *sid* is the server's id of a track, or of one
//! visit of a participant.
//!
//! This is LiveKit's `RoomEgress`. An open room is *automated* by the first [`AutoEgress`] that it
//! gets, ignores later ones, and forgets it on closing. The request has up to three templates:
//!
//! | template | starts | id of the egress |
//! |---|---|---|
//! | `composite` | at once | the request's id, the *prefix* |
//! | `participant` | at a participant's first recordable track | prefix, participant's sid |
//! | `track` | at each recordable track | prefix, track's sid |
//!
//! Tracks that are encrypted end to end, or that an egress publishes, are not recordable. Nor are a
//! hidden participant's, whose egresses start when they are shown.
//! Nothing here stops an egress: each ends with its source, by the rules of `state_rooms::egress`.
//!
//! **Invariant:** a source has at most one automatic egress at a time. Its id follows from the
//! source, and an id that is known starts nothing, even if its egress has ended (it is forgotten an
//! hour later).
//!
//! With all three templates, and the prefix `EG`:
//!
//! ```text
//! the room is automated                    starts EG
//! Ada joins as PA1                         starts nothing
//! she publishes TR1                        starts EGPA1 and EGTR1
//! she publishes TR2                        starts EGTR2
//! she leaves, joins as PA2, publishes TR3  starts EGPA2 and EGTR3
//! ```
//!
//! Both of Ada's visits may want the file `ada.mp4`. Like every egress, each claims its paths when
//! it starts (`paths`), and the second gets a suffix. `predicted_paths` changes only the names in
//! meetings that were automated before there were claims.
//!
//! An egress that cannot start, as at a limit ([`has_share_left`]), never fails the command that
//! caused it. It is reported as ended with `NotStarted`, and not kept. No timer tries again, but a
//! participant's next track does try their egress again.

use alloc::{boxed::Box, format, string::String, vec, vec::Vec};

use proto::{
    egress::{
        AutoEgress, Egress, EgressCommand, EgressSpec, Reject, Selection,
        command::{EgressAction, Start, StreamNaming},
        selection::is_recordable,
    },
    id::{EgressId, ParticipantSid, RoomName, TrackSid},
    level::Rule,
    room::{self, event::EventKind},
    store::View,
};

use super::{Egresses, KEPT_OF_MEETING_MAX, change, predicted_paths};
use crate::{
    Table, Transaction,
    endings::{self, Thing},
    moved_participants, outbox,
};

/// The prefix and the request of each automated room, by the room's name.
const AUTOMATIC: Table<(EgressId, AutoEgress)> = Table::of::<Egresses>(0);
/// The participants whose egresses wait until they are shown, by sid and room. Needs
/// [`Rule::EgressWhenShown`].
const HIDDEN: Table<()> = Table::of::<Egresses>(3);

/// Whether a room starts egresses by itself.
#[must_use]
pub fn is_automated(rows: &dyn View, room: &RoomName) -> bool {
    AUTOMATIC.get(rows, room.as_str().as_bytes()).is_some()
}

/// Automates a room: starts its composite, and the egresses of the tracks that are there already.
pub(super) fn begin(
    tx: &mut Transaction<'_>,
    prefix: &EgressId,
    auto: &AutoEgress,
) -> Result<(), Reject> {
    let room = &auto.room;
    if tx.state().rooms.room(room).is_none() {
        return Err(Reject::RoomNotFound { room: room.clone() });
    }
    if is_automated(tx, room) {
        return Ok(());
    }
    let mut templates = auto.composite.iter().chain(&auto.participant).chain(&auto.track);
    templates.try_for_each(state_rooms::egress::Egresses::check_template)?;

    AUTOMATIC.put(tx, room.as_str().as_bytes(), &(prefix.clone(), auto.clone()));
    predicted_paths::note_automated(tx, room);
    endings::note(tx, &Thing::AutoEgress(room.clone()));

    if let Some(mut spec) = auto.composite.clone() {
        predicted_paths::keep_apart(tx, room, None, &mut spec);
        start(tx, prefix, auto, "", spec);
    }
    let tracks: Vec<TrackSid> =
        tx.state().rooms.tracks(room).map(|(_, track)| track.sid.clone()).collect();
    for track in &tracks {
        start_for_track(tx, prefix, auto, track);
    }
    Ok(())
}

/// Has an automated room start no further egresses.
pub(super) fn end(tx: &mut Transaction<'_>, room: &RoomName) {
    AUTOMATIC.remove(tx, room.as_str().as_bytes());
    predicted_paths::note_closed(tx, room);
    endings::forget(tx, &Thing::AutoEgress(room.clone()));
}

/// Starts the egresses that room events call for, and drops the rows of what has left or closed.
pub(super) fn follow(tx: &mut Transaction<'_>, events: &[room::RoomEvent]) {
    if !tx.level.has(Rule::AutoEgress) {
        return;
    }
    for event in events {
        let key = event.room.as_str().as_bytes();
        match &event.kind {
            EventKind::TrackPublished(_, track) => {
                if let Some((prefix, auto)) = AUTOMATIC.get(tx, key) {
                    start_for_track(tx, &prefix, &auto, &track.sid);
                }
            }
            EventKind::RoomClosed(..) if is_automated(tx, &event.room) => end(tx, &event.room),
            EventKind::ParticipantChanged(participant) if !participant.permission.hidden => {
                if take_hidden(tx, &event.room, &participant.sid)
                    && let Some((prefix, auto)) = AUTOMATIC.get(tx, key)
                {
                    for track in participant.publications.keys() {
                        start_for_track(tx, &prefix, &auto, track);
                    }
                }
            }
            EventKind::ParticipantLeft(participant, _) => {
                take_hidden(tx, &event.room, &participant.sid);
                // A copy that is forwarded to another room has the sid of its original, who stays.
                if !participant.kind.is_forwarded() {
                    moved_participants::forget(tx, &participant.sid);
                }
            }
            _ => {}
        }
    }
}

/// Notes the owner of a track if they are hidden, because the event that shows a participant does
/// not say that they were hidden before.
fn note_hidden(tx: &mut Transaction<'_>, room: &RoomName, track: &TrackSid) {
    let Some((owner, _)) = tx.state().rooms.track(room, track) else { return };
    if tx.level.has(Rule::EgressWhenShown) && owner.permission.hidden {
        let key = hidden_key(room, &owner.sid);
        HIDDEN.put(tx, &key, &());
    }
}

/// Forgets that a participant was noted as hidden, and returns whether they were.
fn take_hidden(tx: &mut Transaction<'_>, room: &RoomName, sid: &ParticipantSid) -> bool {
    let key = hidden_key(room, sid);
    let was_hidden = tx.level.has(Rule::EgressWhenShown) && HIDDEN.get(tx, &key).is_some();
    if was_hidden {
        HIDDEN.remove(tx, &key);
    }
    was_hidden
}

fn hidden_key(room: &RoomName, sid: &ParticipantSid) -> Vec<u8> {
    format!("{sid}/{room}").into_bytes()
}

/// Starts the egresses of a track and of its owner, as far as the room has templates for them.
fn start_for_track(
    tx: &mut Transaction<'_>,
    prefix: &EgressId,
    auto: &AutoEgress,
    track: &TrackSid,
) {
    note_hidden(tx, &auto.room, track);
    let found = tx.state().rooms.track(&auto.room, track);
    let Some((owner, _)) = found.filter(|(owner, track)| is_recordable(owner, track)) else {
        return;
    };
    let owner_sid = owner.sid.clone();
    // A forwarded participant has the same sids at each forwarding, but not the same time of join.
    let is_forwarded = tx.level.has(Rule::RepeatedForwarding) && owner.kind.is_forwarded();
    let forwarding = if is_forwarded { format!("F{}", owner.joined_at.0) } else { String::new() };
    let person = Selection::Participant { identity: owner.identity.clone(), screen_share: false };

    // A participant who has rejoined without leaving first has a new sid, but the egress of the old
    // one follows their identity and still runs.
    let is_recorded = tx.state().egresses.of_room(&auto.room).any(|egress| {
        let is_automatic = egress.id.as_str().starts_with(prefix.as_str());
        is_automatic && egress.runs() && egress.spec.selection.as_ref() == Some(&person)
    });

    let fill = |template: &EgressSpec, selection: Selection| {
        let mut spec = EgressSpec { selection: Some(selection), ..template.clone() };
        predicted_paths::keep_apart(tx, &auto.room, Some(owner), &mut spec);
        spec
    };
    let owner_spec = auto.participant.as_ref().map(|template| fill(template, person));
    let track_spec =
        auto.track.as_ref().map(|template| fill(template, Selection::Track(track.clone())));

    if !is_recorded && let Some(spec) = owner_spec {
        start(tx, prefix, auto, &format!("{owner_sid}{forwarding}"), spec);
    }
    if let Some(spec) = track_spec {
        // A move between rooms keeps a track's sid, which the egress of an earlier visit may still
        // have in its id. The owner's sid is new at each visit.
        let is_moved_in = moved_participants::contains(tx, &owner_sid);
        let visit = if is_moved_in { owner_sid.as_str() } else { "" };
        start(tx, prefix, auto, &format!("{track}{visit}{forwarding}"), spec);
    }
}

/// Starts the egress of the source with this `sid`, which is empty for the composite, or reports
/// that it cannot.
fn start(
    tx: &mut Transaction<'_>,
    prefix: &EgressId,
    auto: &AutoEgress,
    sid: &str,
    spec: EgressSpec,
) {
    let id = EgressId::from(format!("{prefix}{sid}"));
    if tx.state().egresses.egress(&id).is_some() {
        return;
    }

    let start = Start {
        room: auto.room.clone(),
        stream: StreamNaming::Exactly(format!("{}{sid}", auto.stream).into()),
        account: auto.account.clone(),
        spec,
        quota: auto.quota,
    };
    let command =
        EgressCommand { egress: id, action: EgressAction::Start(Box::new(start.clone())) };

    if !has_share_left(tx, auto) || change(tx, &command, None).is_err() {
        let event = tx.state().egresses.not_started(&command.egress, &start);
        outbox::on_egress(tx, &event);
        tx.emit::<Egresses>(vec![event]);
    } else {
        let source = Thing::AutoEgress(auto.room.clone());
        endings::note_descent(tx, &Thing::Egress(command.egress), &source);
    }
}

/// Whether the meeting, a main room with its breakout rooms, may have another egress. All of its
/// egresses count, automatic or not.
///
/// Any participant can cause these egresses, also in breakout rooms, to which a token takes its
/// `roomConfig`. So half of the account's egresses are left to its other meetings.
fn has_share_left(tx: &Transaction<'_>, auto: &AutoEgress) -> bool {
    let egresses = &tx.state().egresses;
    let kept: Vec<&Egress> = if tx.level.has(Rule::MeetingQuotas) {
        egresses.of_meeting(&auto.room).collect()
    } else {
        egresses.of_room(&auto.room).collect()
    };
    let running = kept.iter().filter(|egress| egress.runs()).count();
    kept.len() < KEPT_OF_MEETING_MAX
        && u32::try_from(running).is_ok_and(|running| running < auto.quota.egresses.div_ceil(2))
}
