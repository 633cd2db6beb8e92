//! The polls of a meeting, which reach its main room and all breakout rooms.
//!
//! A poll is open until a host closes it or asks the next one. Its row has the counts, and each
//! vote has a row of its own, so that a second vote replaces the first. The votes of an anonymous
//! poll have no names, and are removed when it closes.
//!
//! Polls end with the meeting and not with its room, which also closes when the node of all its
//! participants dies.

use alloc::{format, string::String, vec, vec::Vec};
use core::ops::RangeInclusive;

use proto::{
    error::{ErrorCode, NodeError},
    id::{Identity, RoomName},
    room::Reject,
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{
    Domain, Growth, Table, Transaction, check_length, key,
    rooms::{RoomDomainEvent, Rooms},
};

use super::track_meeting;

/// Most polls of one meeting.
pub const POLLS_MAX: usize = 50;
/// Most votes in all polls of one meeting. Its end removes them in one command.
pub const VOTES_MAX: usize = 20_000;
/// How many answers a poll has.
const ANSWERS: RangeInclusive<usize> = 2..=10;
/// The length of a question. It is empty if the host asks aloud.
const QUESTION_CHARS: RangeInclusive<usize> = 0..=300;
const ANSWER_CHARS: RangeInclusive<usize> = 1..=100;
const ID_BYTES_MAX: usize = 64;
/// Stands in the admission record for a back end whose token has no identity.
const NAMELESS_ASKER: &str = "stoa:polls";

/// By main room and id.
const POLLS: Table<Poll> = Table::of::<Polls>(0);
/// By main room, the poll's id and the voter's identity.
const VOTES: Table<Vote> = Table::of::<Polls>(1);

/// What a host asks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PollQuestion {
    pub text: String,
    pub answers: Vec<String>,
    /// Nobody may learn who has voted, or for what.
    pub is_anonymous: bool,
    /// `None` for a token without an identity.
    pub asked_by: Option<Identity>,
}

/// A poll with its counts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Poll {
    /// Minted by the submitter.
    pub id: String,
    /// Rises with each poll of a meeting. Two may be asked in the same millisecond.
    pub number: u64,
    pub question: PollQuestion,
    pub asked_at: LogTime,
    pub state: PollState,
    /// The votes for each answer.
    pub counts: Vec<u32>,
}

/// How far a poll has come. None returns to `Open`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PollState {
    /// It takes votes.
    Open,
    /// Only hosts see its result.
    Closed,
    /// It is closed, and everybody sees its counts.
    Shown,
}

/// One person's latest vote in a poll.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Vote {
    pub voter: Identity,
    /// The voter's name at that time; empty in an anonymous poll.
    pub name: String,
    /// An index into the poll's answers.
    pub answer: u32,
}

/// A command about a poll. Whether its sender is a host was checked before.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PollCommand {
    /// The meeting's main room, or one of its breakout rooms.
    pub room: RoomName,
    pub id: String,
    /// The change.
    pub action: PollAction,
}

/// A change of a poll. Each is harmless when it is repeated.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PollAction {
    /// Opens it, closes the poll that is open, and hides the result that is shown.
    Ask(PollQuestion),
    /// Counts the vote of somebody who is in the call, in place of their last one.
    Vote { voter: Identity, answer: u32 },
    /// Ends the voting, and shows the result to guests in place of another, or hides it.
    Close { is_shown: bool },
    /// Removes it with its votes.
    Delete,
}

/// The poll domain.
pub struct Polls;

impl Domain for Polls {
    const TAG: u8 = 67;
    const TRACE_NAME: &'static str = "state::polls::Polls";
    type Command = PollCommand;
    /// The poll after the change, or before its deletion.
    type Output = Poll;
    type Reject = NodeError;
    type Event = ();

    fn apply(tx: &mut Transaction<'_>, command: PollCommand) -> Result<Poll, NodeError> {
        let PollCommand { room, id, action } = command;
        check_length("id", &id, 1, ID_BYTES_MAX)?;
        let meeting = tx.state().meeting(&room).main_room().clone();

        let poll = match action {
            // Hosts ask for the counts. An event for each vote would reach every participant.
            PollAction::Vote { voter, answer } => return vote(tx, &meeting, &id, voter, answer),
            PollAction::Ask(question) => ask(tx, &meeting, id, question)?,
            PollAction::Close { is_shown } => {
                let poll = find(tx, &meeting, &id)?;
                if is_shown {
                    withdraw(tx, &meeting, PollState::Shown);
                }
                let state = if is_shown { PollState::Shown } else { PollState::Closed };
                close(tx, &meeting, poll, state)
            }
            PollAction::Delete => {
                let poll = find(tx, &meeting, &id)?;
                remove(tx, &meeting, &id);
                poll
            }
        };
        announce_change(tx, &meeting);
        Ok(poll)
    }
}

impl Growth for PollCommand {
    fn adds_data(&self) -> bool {
        match self.action {
            PollAction::Ask(_) | PollAction::Vote { .. } => true,
            PollAction::Close { .. } | PollAction::Delete => false,
        }
    }
}

/// The polls of the meeting of a main room, the oldest first.
#[must_use]
pub fn of_meeting(rows: &dyn View, meeting: &RoomName) -> Vec<Poll> {
    let mut polls = POLLS.list(rows, &key(&[meeting.as_str()]), POLLS_MAX);
    polls.sort_unstable_by_key(|poll| poll.number);
    polls
}

/// One poll of the meeting of a main room.
///
/// # Errors
/// `NotFound`.
pub fn find(rows: &dyn View, meeting: &RoomName, id: &str) -> Result<Poll, NodeError> {
    let missing = || NodeError::new(ErrorCode::NotFound, format!("the meeting has no poll {id:?}"));
    POLLS.get(rows, &key(&[meeting.as_str(), id])).ok_or_else(missing)
}

/// The votes of a poll. Those of an anonymous one must not leave the node.
#[must_use]
pub fn votes(rows: &dyn View, meeting: &RoomName, id: &str) -> Vec<Vote> {
    VOTES.list(rows, &key(&[meeting.as_str(), id]), VOTES_MAX)
}

/// One person's vote in a poll.
#[must_use]
pub fn vote_of(rows: &dyn View, meeting: &RoomName, id: &str, voter: &Identity) -> Option<Vote> {
    VOTES.get(rows, &vote_key(meeting, id, voter))
}

/// Removes the polls of a meeting that ends.
pub(super) fn clear(tx: &mut Transaction<'_>, meeting: &RoomName) {
    for poll in of_meeting(tx, meeting) {
        remove(tx, meeting, &poll.id);
    }
}

fn ask(
    tx: &mut Transaction<'_>,
    meeting: &RoomName,
    id: String,
    question: PollQuestion,
) -> Result<Poll, NodeError> {
    if tx.state().rooms.room(meeting).is_none() {
        return Err(Reject::RoomNotFound { room: meeting.clone() }.into());
    }
    if let Ok(repeated) = find(tx, meeting, &id) {
        return Ok(repeated);
    }
    check_question(&question)?;
    let earlier = of_meeting(tx, meeting);
    if earlier.len() >= POLLS_MAX {
        let message = format!("the meeting has {POLLS_MAX} polls already; delete one");
        return Err(NodeError::new(ErrorCode::TooMany, message));
    }

    let asker = question.asked_by.clone().unwrap_or_else(|| NAMELESS_ASKER.into());
    track_meeting(tx, meeting, &asker)?;

    withdraw(tx, meeting, PollState::Open);
    withdraw(tx, meeting, PollState::Shown);

    let number = earlier.last().map_or(1, |previous| previous.number + 1);
    let counts = vec![0; question.answers.len()];
    let poll = Poll { id, number, question, asked_at: tx.at, state: PollState::Open, counts };
    save(tx, meeting, &poll);
    Ok(poll)
}

fn check_question(question: &PollQuestion) -> Result<(), NodeError> {
    check_chars("question", &question.text, &QUESTION_CHARS)?;
    let count = question.answers.len();
    if !ANSWERS.contains(&count) {
        let message = format!(
            "answers has {count} entries, and may have {} to {}",
            ANSWERS.start(),
            ANSWERS.end()
        );
        return Err(NodeError::new(ErrorCode::FieldLength, message));
    }

    for (index, answer) in question.answers.iter().enumerate() {
        check_chars("an answer", answer, &ANSWER_CHARS)?;
        if question.answers.iter().take(index).any(|earlier| earlier == answer) {
            let message = format!("answers has {answer:?} twice; remove one");
            return Err(NodeError::new(ErrorCode::MalformedRequest, message));
        }
    }
    Ok(())
}

fn check_chars(field: &str, text: &str, allowed: &RangeInclusive<usize>) -> Result<(), NodeError> {
    let length = text.chars().count();
    if allowed.contains(&length) {
        return Ok(());
    }
    let message = format!(
        "{field} has {length} characters, and may have {} to {}",
        allowed.start(),
        allowed.end()
    );
    Err(NodeError::new(ErrorCode::FieldLength, message))
}

fn vote(
    tx: &mut Transaction<'_>,
    meeting: &RoomName,
    id: &str,
    voter: Identity,
    answer: u32,
) -> Result<Poll, NodeError> {
    let session = tx.state().meeting(meeting).session(&voter).filter(|who| who.counts());
    let Some(name) = session.map(|who| who.name.clone()) else {
        return Err(Reject::ParticipantNotFound { identity: voter }.into());
    };
    let mut poll = find(tx, meeting, id)?;
    if poll.state != PollState::Open {
        return Err(NodeError::new(ErrorCode::NotPermitted, "the poll is closed"));
    }

    let Some(count) = count_of(&mut poll, answer) else {
        let message = format!("answer is {answer}, and the poll has no answer of that index");
        return Err(NodeError::new(ErrorCode::MalformedRequest, message));
    };
    *count += 1;
    match vote_of(tx, meeting, id, &voter) {
        Some(replaced) => {
            count_of(&mut poll, replaced.answer).into_iter().for_each(|count| *count -= 1);
        }
        None => check_room_for_vote(tx, meeting)?,
    }

    let name = if poll.question.is_anonymous { String::new() } else { name };
    VOTES.put(tx, &vote_key(meeting, id, &voter), &Vote { voter, name, answer });
    save(tx, meeting, &poll);
    Ok(poll)
}

fn count_of(poll: &mut Poll, answer: u32) -> Option<&mut u32> {
    poll.counts.get_mut(usize::try_from(answer).ok()?)
}

fn check_room_for_vote(rows: &dyn View, meeting: &RoomName) -> Result<(), NodeError> {
    let votes: u32 = of_meeting(rows, meeting).iter().flat_map(|poll| &poll.counts).sum();
    if usize::try_from(votes).is_ok_and(|votes| votes < VOTES_MAX) {
        return Ok(());
    }
    let message = format!("the meeting's polls have {VOTES_MAX} votes; a host must delete a poll");
    Err(NodeError::new(ErrorCode::TooMany, message))
}

/// Closes and hides the poll that is in a state. Guests have one question and one result at most.
fn withdraw(tx: &mut Transaction<'_>, meeting: &RoomName, state: PollState) {
    if let Some(poll) = of_meeting(tx, meeting).into_iter().find(|poll| poll.state == state) {
        close(tx, meeting, poll, PollState::Closed);
    }
}

fn close(tx: &mut Transaction<'_>, meeting: &RoomName, poll: Poll, state: PollState) -> Poll {
    if poll.question.is_anonymous {
        remove_votes(tx, meeting, &poll.id);
    }
    let poll = Poll { state, ..poll };
    save(tx, meeting, &poll);
    poll
}

fn save(tx: &mut Transaction<'_>, meeting: &RoomName, poll: &Poll) {
    POLLS.put(tx, &key(&[meeting.as_str(), &poll.id]), poll);
}

fn remove(tx: &mut Transaction<'_>, meeting: &RoomName, id: &str) {
    remove_votes(tx, meeting, id);
    POLLS.remove(tx, &key(&[meeting.as_str(), id]));
}

fn remove_votes(tx: &mut Transaction<'_>, meeting: &RoomName, id: &str) {
    for vote in votes(tx, meeting, id) {
        VOTES.remove(tx, &vote_key(meeting, id, &vote.voter));
    }
}

fn vote_key(meeting: &RoomName, id: &str, voter: &Identity) -> Vec<u8> {
    key(&[meeting.as_str(), id, voter.as_str()])
}

/// Tells everybody in a meeting to read its polls again. Hosts and guests see different things, so
/// the message itself says nothing.
fn announce_change(tx: &mut Transaction<'_>, meeting: &RoomName) {
    let rooms = tx.state().meeting(meeting).rooms().cloned();
    let announcement =
        |room| RoomDomainEvent::Announced { room, event: "polls_changed", json: "{}".into() };
    let events: Vec<RoomDomainEvent> = rooms.map(announcement).collect();
    tx.emit::<Rooms>(events);
}
