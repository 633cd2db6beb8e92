//! The routes of WHIP and WHEP as the OpenAPI document lists them.

use cluster_http::endpoint::{Anonymous, Content, Endpoint, Right};
use proto::error::ErrorCode;

use super::exchange::{SDP, SDP_FRAGMENT};

const PUBLISHER: Right<Anonymous> =
    Anonymous::token_in_handler("roomJoin and canPublish for the room, or the key of an ingress");
const SUBSCRIBER: Right<Anonymous> =
    Anonymous::token_in_handler("roomJoin and canSubscribe for the room");
const OWNER: Right<Anonymous> = Anonymous::token_in_handler("a token of the session's participant");
/// The right of whoever knows the URL of a session.
pub const SECRET_URL: Right<Anonymous> = Anonymous::proof_in_handler("the session's secret URL");

/// Those of rooms.
pub(crate) const ROUTES: &[Endpoint<Anonymous>] = &[
    offer("/whip/{room}", PUBLISHER, "Publishes into a room by WHIP. Location names the session."),
    probe("/whip/{room}"),
    find("/whip/{room}/{session}"),
    trickle("/whip/{room}/{session}", OWNER),
    end("/whip/{room}/{session}", OWNER),
    offer(
        "/whep/{room}",
        SUBSCRIBER,
        "Watches a room by WHEP, or only the participant that the query names. Location names \
         the session.",
    )
    .query(&["participant"]),
    probe("/whep/{room}"),
    find("/whep/{room}/{session}"),
    trickle("/whep/{room}/{session}", OWNER),
    end("/whep/{room}/{session}", OWNER),
];

/// The `POST` of an offer to an endpoint.
pub const fn offer(
    path: &'static str,
    right: Right<Anonymous>,
    summary: &'static str,
) -> Endpoint<Anonymous> {
    Endpoint::post(path, right, summary)
        .names_in_token()
        .accepts(Content::Bytes(SDP))
        .returns(Content::Bytes(SDP))
        .errors(&[ErrorCode::SdpMalformed, ErrorCode::SdpUnacceptable])
}

/// The `GET` of an endpoint.
pub const fn probe(path: &'static str) -> Endpoint<Anonymous> {
    Endpoint::get(
        path,
        Anonymous::PUBLIC,
        "Answers 204, with the media type of offers in Accept-Post.",
    )
    .names_in_token()
}

/// The `GET` of a session.
pub const fn find(path: &'static str) -> Endpoint<Anonymous> {
    Endpoint::get(path, SECRET_URL, "Answers 204 while the session exists.")
        .names_in_token()
        .errors(&[ErrorCode::NotFound])
}

/// The `PATCH` of a session.
pub const fn trickle(path: &'static str, right: Right<Anonymous>) -> Endpoint<Anonymous> {
    Endpoint::patch(
        path,
        right,
        "Adds ICE candidates, or restarts ICE and returns the new fragment.",
    )
    .names_in_token()
    .accepts(Content::Bytes(SDP_FRAGMENT))
    .errors(&[ErrorCode::NotFound, ErrorCode::PreconditionFailed])
}

/// The `DELETE` of a session.
pub const fn end(path: &'static str, right: Right<Anonymous>) -> Endpoint<Anonymous> {
    Endpoint::delete(path, right, "Ends the session.")
        .names_in_token()
        .errors(&[ErrorCode::NotFound])
}
