//! The routes of players, as the OpenAPI document describes them. They are served without the typed
//! endpoint, which would cost each segment an allocation.

use cluster_http::endpoint::{Anonymous, Content, Right};
use media_model::asset::PlaybackUrls;
use proto::error::ErrorCode;
use serde_json::{Map, Value};

use crate::{
    api::{Endpoint, Endpoints},
    playback::Playback,
};

const SIGNED: Right<Anonymous> =
    Anonymous::proof_in_handler("the asset's signed URL, unless playback is open");
const SIGNATURE: &[&str] = &["txSecret", "txTime"];
const OBJECT: Content = Content::json::<Map<String, Value>>();

pub(super) const PLAY: Endpoint<Anonymous> =
    get("/library/{asset}/play.json", "Returns an asset's URLs, with the signature of this one.")
        .returns(Content::json::<PlaybackUrls>());
pub(super) const HLS: Endpoint<Anonymous> =
    get("/library/{asset}/index.m3u8", "Returns an asset's multivariant playlist of HLS.")
        .query(&["txSecret", "txTime", "keyformat"]);
pub(super) const DASH: Endpoint<Anonymous> =
    get("/library/{asset}/index.mpd", "Returns an asset's manifest of DASH.");
pub(super) const COVER: Endpoint<Anonymous> =
    get("/library/{asset}/cover", "Returns an asset's cover, an image.");
pub(super) const KEY: Endpoint<Anonymous> =
    get("/library/{asset}/key", "Returns the key with this `id`, or else the first, for HLS.")
        .query(&["txSecret", "txTime", "id"])
        .returns(Content::Bytes("application/octet-stream"));
pub(super) const LICENCE: Endpoint<Anonymous> = Endpoint::post(
    "/library/{asset}/licence",
    SIGNED,
    "Answers a ClearKey licence request of Encrypted Media Extensions.",
)
.query(SIGNATURE)
.accepts(OBJECT)
.returns(OBJECT)
.errors(&[ErrorCode::AssetNotFound, ErrorCode::LinkInvalid]);
pub(super) const FILE: Endpoint<Anonymous> =
    get("/library/{asset}/{file}/{name}", "Returns a file of an asset. Takes Range.");
pub(super) const PART: Endpoint<Anonymous> = get(
    "/library/{asset}/{file}/{name}/{part}",
    "Returns the playlist, the init segment or a media segment of a track.",
);

const fn get(path: &'static str, summary: &'static str) -> Endpoint<Anonymous> {
    Endpoint::get(path, SIGNED, summary).query(SIGNATURE).errors(&[
        ErrorCode::AssetNotFound,
        ErrorCode::AssetNotReady,
        ErrorCode::AssetWithheld,
        ErrorCode::LinkInvalid,
    ])
}

pub(crate) fn descriptions() -> Endpoints<Playback> {
    [PLAY, HLS, DASH, COVER, KEY, LICENCE, FILE, PART]
        .into_iter()
        .fold(Endpoints::default(), Endpoints::describe)
}
