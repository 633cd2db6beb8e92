//! The routes of WHIP and WHEP as the OpenAPI document lists them.

use cluster_http::endpoint::{Anonymous, Content, Endpoint, Right};
use proto::error::ErrorCode;

use super::{SDP, SDP_FRAGMENT};

const PUBLISHER: Right<Anonymous> =
    Anonymous::token_in_handler("roomJoin and canPublish for the room, or the key of an ingress");
const SUBSCRIBER: Right<Anonymous> =
    Anonymous::token_in_handler("roomJoin and canSubscribe for the room");
const OWNER: Right<Anonymous> = Anonymous::token_in_handler("a token of the session's participant");
const ENCODER: Right<Anonymous> =
    Anonymous::proof_in_handler("what publishing the stream needs, such as its signed URL");
const VIEWER: Right<Anonymous> =
    Anonymous::proof_in_handler("what playing the stream needs, such as its signed URL");
const SECRET_URL: Right<Anonymous> = Anonymous::proof_in_handler("the session's secret URL");

/// Those of rooms, then those of live streams.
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
    offer(
        "/whip/live/{stream}",
        ENCODER,
        "Publishes a live stream by WHIP. Location names the session.",
    )
    .errors(&[ErrorCode::SdpMalformed, ErrorCode::SdpUnacceptable, ErrorCode::StreamDenied])
    .query(&["txSecret", "txTime"]),
    probe("/whip/live/{stream}"),
    find("/whip/live/{stream}/{session}"),
    trickle("/whip/live/{stream}/{session}", SECRET_URL),
    end("/whip/live/{stream}/{session}", SECRET_URL),
    offer(
        "/whep/live/{stream}",
        VIEWER,
        "Plays a live stream by WHEP. Location names the session.",
    )
    .errors(&[ErrorCode::SdpMalformed, ErrorCode::SdpUnacceptable, ErrorCode::StreamDenied])
    .query(&["txSecret", "txTime"]),
    probe("/whep/live/{stream}"),
    find("/whep/live/{stream}/{session}"),
    trickle("/whep/live/{stream}/{session}", SECRET_URL),
    end("/whep/live/{stream}/{session}", SECRET_URL),
];

const fn offer(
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

const fn probe(path: &'static str) -> Endpoint<Anonymous> {
    Endpoint::get(
        path,
        Anonymous::PUBLIC,
        "Answers 204, with the media type of offers in Accept-Post.",
    )
    .names_in_token()
}

const fn find(path: &'static str) -> Endpoint<Anonymous> {
    Endpoint::get(path, SECRET_URL, "Answers 204 while the session exists.")
        .names_in_token()
        .errors(&[ErrorCode::NotFound])
}

const fn trickle(path: &'static str, right: Right<Anonymous>) -> Endpoint<Anonymous> {
    Endpoint::patch(
        path,
        right,
        "Adds ICE candidates, or restarts ICE and returns the new fragment.",
    )
    .names_in_token()
    .accepts(Content::Bytes(SDP_FRAGMENT))
    .errors(&[ErrorCode::NotFound, ErrorCode::PreconditionFailed])
}

const fn end(path: &'static str, right: Right<Anonymous>) -> Endpoint<Anonymous> {
    Endpoint::delete(path, right, "Ends the session.")
        .names_in_token()
        .errors(&[ErrorCode::NotFound])
}
