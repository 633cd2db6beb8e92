//! Endpoints of a meeting's polls: `/v1/rooms/{room}/polls`. `{room}` is the main room or one of
//! its breakout rooms.

use std::collections::HashSet;

use axum::extract::State;
use cluster_http::{
    Caller, Error,
    endpoint::{ApiCaller, ApiRequest, Endpoint, Endpoints, PathParameters, Right},
};
use platform_http::protojson::{ProtoJson, pb};
use proto::{
    error::ErrorCode,
    grant::ParticipantKind,
    id::{Identity, RoomName},
};
use state_calls::admissions::polls::{
    self, Poll, PollAction, PollCommand, PollQuestion, PollState, Polls, Vote,
};
use state_machine::meeting::Meeting;

use crate::{RoomsApi, require_host};

const ALL: &str = "/v1/rooms/{room}/polls";
const ONE: &str = "/v1/rooms/{room}/polls/{id}";

/// See [`require_host`].
const HOST: Right<ApiCaller> = ApiCaller::ROOM_ADMIN.and_in_handler("not to be kept out of it");

const LIST: Endpoint<ApiCaller> = Endpoint::get(
    ALL,
    ApiCaller::ROOM_ACCESS,
    "Lists the polls of a meeting. Guests get the counts only of polls that a host shows.",
)
.names_in_path()
.errors(&[ErrorCode::ParticipantNotFound]);
const ASK: Endpoint<ApiCaller> =
    Endpoint::post(ALL, HOST, "Opens a poll in a meeting, and closes the one that is open.")
        .names_in_path()
        .errors(&[
            ErrorCode::AdmissionDenied,
            ErrorCode::FieldLength,
            ErrorCode::RoomNotFound,
            ErrorCode::TooMany,
        ]);
const RESULT: Endpoint<ApiCaller> = Endpoint::get(
    ONE,
    HOST,
    "Returns a poll's counts and, unless it is anonymous, who has voted for what and who has not.",
)
.names_in_path()
.errors(&[ErrorCode::AdmissionDenied, ErrorCode::NotFound]);
const CLOSE: Endpoint<ApiCaller> =
    Endpoint::patch(ONE, HOST, "Closes a poll, and shows its result to guests or hides it.")
        .names_in_path()
        .errors(&[ErrorCode::AdmissionDenied, ErrorCode::FieldLength, ErrorCode::NotFound]);
const DELETE: Endpoint<ApiCaller> = Endpoint::delete(ONE, HOST, "Deletes a poll with its votes.")
    .names_in_path()
    .errors(&[ErrorCode::AdmissionDenied, ErrorCode::FieldLength, ErrorCode::NotFound]);
const VOTE: Endpoint<ApiCaller> = Endpoint::put(
    "/v1/rooms/{room}/polls/{id}/vote",
    ApiCaller::ROOM_ACCESS.and_in_handler("roomJoin, and to be in the call"),
    "Votes in an open poll, or changes the caller's vote.",
)
.names_in_path()
.errors(&[
    ErrorCode::FieldLength,
    ErrorCode::NotFound,
    ErrorCode::NotPermitted,
    ErrorCode::ParticipantNotFound,
    ErrorCode::TooMany,
]);

pub(super) fn endpoints(endpoints: Endpoints<RoomsApi>) -> Endpoints<RoomsApi> {
    endpoints
        .serve(LIST, list)
        .serve(ASK, ask)
        .serve(RESULT, result)
        .serve(CLOSE, close)
        .serve(DELETE, delete)
        .serve(VOTE, vote)
}

async fn list(
    State(api): State<RoomsApi>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::Polls>, Error> {
    let caller = &request.caller;
    api.log.linearizable().await?;
    // Catching up may have brought a revocation, together with polls that came after it.
    api.authenticator.check_not_revoked(caller)?;
    api.authenticator.check_attendance(caller)?;

    let meeting = api.log.state().meeting(&room).main_room().clone();
    let voter = voter_of(caller);
    let is_host = caller.grant.room_admin;
    let polls = api.log.read(move |rows| {
        let described = |poll: Poll| {
            let own = voter.as_ref().and_then(|own| polls::vote_of(rows, &meeting, &poll.id, own));
            to_wire(poll, is_host, own.map(|vote| vote.answer))
        };
        polls::of_meeting(rows, &meeting).into_iter().map(described).collect()
    });
    Ok(ProtoJson(pb::Polls { polls: polls.await? }))
}

async fn ask(
    State(api): State<RoomsApi>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::PollSpec>>,
) -> Result<ProtoJson<pb::Poll>, Error> {
    require_host(&api, &request.caller, &room).await?;
    let pb::PollSpec { question, answers, anonymous } = request.body()?;
    let question = PollQuestion {
        text: question.trim().to_owned(),
        answers: answers.iter().map(|answer| answer.trim().to_owned()).collect(),
        is_anonymous: anonymous,
        asked_by: request.caller.identity.clone(),
    };

    let id = format!("{:016x}", rand::random::<u64>());
    let poll = submit(&api, room, id, PollAction::Ask(question)).await?;
    Ok(ProtoJson(to_wire(poll, true, None)))
}

async fn result(
    State(api): State<RoomsApi>,
    PathParameters((room, id)): PathParameters<(RoomName, String)>,
    request: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::PollResult>, Error> {
    require_host(&api, &request.caller, &room).await?;
    api.log.linearizable().await?;

    let state = api.log.state();
    let result = api.log.read(move |rows| {
        let meeting = state.meeting(&room);
        let votes = polls::votes(rows, meeting.main_room(), &id);
        polls::find(rows, meeting.main_room(), &id).map(|poll| result_of(meeting, poll, &votes))
    });
    Ok(ProtoJson(result.await??))
}

async fn close(
    State(api): State<RoomsApi>,
    PathParameters((room, id)): PathParameters<(RoomName, String)>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::PollChange>>,
) -> Result<ProtoJson<pb::Poll>, Error> {
    require_host(&api, &request.caller, &room).await?;
    let pb::PollChange { state } = request.body()?;
    let is_shown = match state.as_str() {
        "closed" => false,
        "shown" => true,
        _ => return Err(Error::field("state", "closed or shown is expected")),
    };

    let poll = submit(&api, room, id, PollAction::Close { is_shown }).await?;
    Ok(ProtoJson(to_wire(poll, true, None)))
}

async fn delete(
    State(api): State<RoomsApi>,
    PathParameters((room, id)): PathParameters<(RoomName, String)>,
    request: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::Done>, Error> {
    require_host(&api, &request.caller, &room).await?;
    submit(&api, room, id, PollAction::Delete).await?;
    Ok(ProtoJson(pb::Done {}))
}

async fn vote(
    State(api): State<RoomsApi>,
    PathParameters((room, id)): PathParameters<(RoomName, String)>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::PollVote>>,
) -> Result<ProtoJson<pb::Done>, Error> {
    let voter = voter_of(&request.caller).ok_or(Error::GrantMissing("roomJoin"))?;
    let pb::PollVote { answer } = request.body()?;
    let answer = answer.ok_or(Error::Malformed("answer is expected"))?;

    submit(&api, room, id, PollAction::Vote { voter, answer }).await?;
    Ok(ProtoJson(pb::Done {}))
}

async fn submit(
    api: &RoomsApi,
    room: RoomName,
    id: String,
    action: PollAction,
) -> Result<Poll, Error> {
    api.submit::<Polls>(&PollCommand { room, id, action }).await
}

/// A back end's token may carry any identity, and does not vote.
fn voter_of(caller: &Caller) -> Option<Identity> {
    caller.identity.clone().filter(|_| caller.grant.room_join)
}

fn result_of(meeting: Meeting<'_>, poll: Poll, votes: &[Vote]) -> pb::PollResult {
    let mut voters = Vec::new();
    for Vote { voter, name, answer } in votes {
        // A host may have renamed them since.
        let name = meeting.session(voter).map_or(name, |who| &who.name).clone();
        voters.push(pb::PollVoter { identity: voter.to_string(), name, answer: Some(*answer) });
    }

    let mut accounted_for: HashSet<&Identity> = votes.iter().map(|vote| &vote.voter).collect();
    accounted_for.extend(&poll.question.asked_by);
    let mut unanswered = 0;
    for (_, who) in meeting.all_sessions() {
        // Telephones and encoders have no way to vote.
        let can_vote = who.kind == ParticipantKind::Standard && who.counts();
        if can_vote && accounted_for.insert(&who.identity) {
            let identity = who.identity.to_string();
            voters.push(pb::PollVoter { identity, name: who.name.clone(), answer: None });
            unanswered += 1;
        }
    }

    if poll.question.is_anonymous {
        // Even the names of those who have not voted would tell: one goes as a count rises.
        voters.clear();
        if poll.state != PollState::Open {
            unanswered = 0;
        }
    }
    pb::PollResult { poll: Some(to_wire(poll, true, None)), voters, unanswered }
}

fn to_wire(poll: Poll, is_for_host: bool, own_answer: Option<u32>) -> pb::Poll {
    let Poll { id, question, asked_at, state, counts, .. } = poll;
    let state_name = match state {
        PollState::Open => "open",
        PollState::Closed => "closed",
        PollState::Shown => "shown",
    };

    pb::Poll {
        id,
        question: question.text,
        answers: question.answers,
        anonymous: question.is_anonymous,
        state: state_name.to_owned(),
        asked_by: question.asked_by.map(|asker| asker.to_string()).unwrap_or_default(),
        asked_at: asked_at.0,
        counts: if is_for_host || state == PollState::Shown { counts } else { Vec::new() },
        voted: own_answer.is_some(),
        // A back end can sign a token for any identity, and would read that person's answer.
        own_answer: own_answer.filter(|_| !question.is_anonymous),
    }
}
