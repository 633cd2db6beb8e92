//! Members who read the chat of a call only while they are in that call.
//!
//! They stay members meanwhile. So a client can connect to the call and to its chat in any order,
//! and a reconnect to the call needs no grace period, in which somebody could read unseen.

use platform_auth::Claims;
use proto::{id::RoomName, im::live_chat::LiveChatId};

use super::{ChatMember, Edge, LiveChats};
use crate::{
    send_queue::{Priority, QueueItem},
    wire::{Encoded, pb::server_frame::Body},
};

/// Says whether the bearer of a token is absent from its call. `None`: that has not changed.
type AbsenceTest<'a> = &'a dyn Fn(&Claims) -> Option<bool>;

/// A place among the messages of a live chat. The default is before all of them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LivePosition {
    pub(super) epoch: u64,
    pub(super) offset: u64,
}

impl LiveChats {
    /// Stops the pushes to those who have left a meeting, or any for `None`, and sends those who
    /// have entered it what they have missed.
    pub fn follow_attendance(&mut self, meeting: Option<&RoomName>, is_absent: AbsenceTest<'_>) {
        let rooms = match meeting {
            Some(meeting) => self.chats_of_meeting(meeting),
            None => self.edges.keys().cloned().collect(),
        };
        for room in rooms {
            if let Some(edge) = self.edges.get_mut(&room) {
                update_members(edge, &room, is_absent);
            }
        }
    }

    /// A room has closed: those who are absent never get what they have missed in its chat, even if
    /// they enter the next meeting before the chat has ended.
    pub fn forget_missed(&mut self, room: &LiveChatId) {
        let Some(edge) = self.edges.get_mut(room) else { return };
        let end = LivePosition { offset: u64::MAX, ..edge.position() };
        for (_, member) in edge.speakers_mut() {
            member.absent_since = member.absent_since.map(|_| end);
        }
    }

    /// The live chats of a main room and its breakout rooms that have an edge here.
    pub(super) fn chats_of_meeting(&self, meeting: &RoomName) -> Vec<LiveChatId> {
        let Ok(first) = LiveChatId::try_from(meeting.as_str()) else { return Vec::new() };
        // The names of its breakout rooms begin with its own.
        let rooms = self.edges.range(first..).map(|(room, _)| room);
        let rooms = rooms.take_while(|room| room.as_str().starts_with(meeting.as_str()));
        let is_of_meeting =
            |room: &&LiveChatId| RoomName::from(room.as_str()).main_room() == meeting.as_str();
        rooms.filter(is_of_meeting).cloned().collect()
    }
}

fn update_members(edge: &mut Edge, room: &LiveChatId, is_absent: AbsenceTest<'_>) {
    let newest = edge.position();
    let mut arrivals = Vec::new();
    for (session, member) in edge.speakers_mut() {
        match member.room_token.as_ref().and_then(|token| is_absent(&token.0)) {
            Some(true) => member.absent_since = Some(member.absent_since.unwrap_or(newest)),
            Some(false) => arrivals.extend(member.absent_since.take().map(|at| (session, at))),
            None => {}
        }
    }
    for (session, since) in arrivals {
        push_missed(edge, room, session, since);
    }
}

/// Sends a member the recent messages after a position.
pub(super) fn push_missed(edge: &Edge, room: &LiveChatId, session: u128, since: LivePosition) {
    let newest = edge.position();
    // Without an epoch, nobody's join has been answered yet.
    let Some(resume_buffer) = edge.resume_buffer(session).filter(|_| newest.epoch > 0) else {
        return;
    };

    let mut missed = edge.state(room.as_str());
    missed.unpinned = missed.pinned.is_none();
    if since.epoch == newest.epoch {
        missed.messages.retain(|message| message.offset > since.offset);
    }
    if let Some(pass) = edge.speaker(session).and_then(ChatMember::pass) {
        missed = pass.view_of(missed);
    }
    let frame = Encoded::new(Body::Live(missed)).frame(resume_buffer.codec);
    resume_buffer.push(QueueItem::Live(frame, Priority::High));
}
