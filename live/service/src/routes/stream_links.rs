//! Links of a stream for operators without a shell: what `stoa sign` and `stoa token` print.

use axum::{extract::State, http::HeaderMap};
use cluster_http::{
    Error,
    endpoint::{ApiCaller, ApiRequest, Endpoint, Endpoints, PathParameters, Right},
};
use live_core::url_signing::is_name;
use platform_auth::{Claims, invite_link};
use platform_http::protojson::{ProtoJson, pb};
use proto::{egress::model::is_off_air, id::StreamName, room::command::RevokedTokens};
use state_streams::stream_details;

use crate::{
    routes::{LiveApi, api::egress::Host, viewers::sign},
    stream_api::Signatures,
};

/// The longest life of a signature, in seconds.
const SIGNED_S_MAX: u64 = 366 * 86_400;

/// These links open any stream, as the keys in the configuration do. An application does not get
/// those keys, and asks here for its own streams.
const OPERATOR: Right<ApiCaller> =
    Right::new("roomRecord for all rooms, with nodeAdmin or from an application", |caller, _| {
        if caller.application.is_none() {
            caller.require_node_admin()?;
        }
        caller.require_record_all()
    });

const SIGN: Endpoint<ApiCaller> = Endpoint::post(
    "/v1/streams/{stream}/links",
    OPERATOR,
    "Signs the key with which an encoder publishes a stream, and the link to its watch page. \
     Both end with the API key or the operator that asks. \
     `validFor` is in seconds: a day by default, and 366 days at most.",
)
.names_in_path();
const MAKE_HOST_LINK: Endpoint<ApiCaller> = Endpoint::post(
    "/v1/streams/{stream}/host-links",
    OPERATOR.and_in_handler("roomAdmin"),
    "Makes a link to a stream's watch page for a host. It is revoked with the hosts' invite links \
     of the room stoa.stream.NAME. `validFor` is in seconds: a day by default, and 30 days at \
     most.",
)
.names_in_path();

type LinkRequest = ApiRequest<ApiCaller, ProtoJson<pb::StreamLinkSpec>>;

pub(super) fn endpoints(endpoints: Endpoints<LiveApi>) -> Endpoints<LiveApi> {
    endpoints.serve(SIGN, sign_links).serve(MAKE_HOST_LINK, make_host_link)
}

async fn sign_links(
    State(api): State<LiveApi>,
    PathParameters(stream): PathParameters<StreamName>,
    request: LinkRequest,
) -> Result<ProtoJson<pb::StreamLinks>, Error> {
    let expires_at = expiry_s(&api, &request, SIGNED_S_MAX)?;
    let Signatures { push, play } = signatures(&api, &request, &stream, expires_at)?;

    let headers = &request.parts.headers;
    Ok(ProtoJson(pb::StreamLinks {
        server: api.config.rtmp_url(api.host(headers).name, "live"),
        stream_key: with_query(&stream, &push),
        watch_url: watch_url(&api, headers, &stream, &play),
        expires_at,
    }))
}

async fn make_host_link(
    State(api): State<LiveApi>,
    PathParameters(stream): PathParameters<StreamName>,
    request: LinkRequest,
) -> Result<ProtoJson<pb::StreamHostLink>, Error> {
    let caller = &request.caller;
    let room = stream_details::room_of(&stream);
    if caller.application.is_none() || !caller.grant.room_admin {
        caller.require_room_admin(&room)?;
    }
    let expires_at = expiry_s(&api, &request, invite_link::VALID_S_MAX)?;
    let Signatures { play, .. } = signatures(&api, &request, &stream, expires_at)?;

    // A node that is behind would date it before the last revocation.
    api.log.linearizable().await?;

    // The token is what a hosts' invite link would give its bearer, but lasts as long as the link.
    let role = invite_link::Role::Host;
    let mut lineage = api.authenticator.lineage_from(caller)?;
    lineage.sources.push(role.link_identity());
    lineage.link_exp = Some(expires_at);
    let link = Claims { expires_at_s: expires_at, ..caller.0.clone() };
    let identity = role.bearer_identity(&room, &rand::random::<u128>().to_string());
    let now_s = api.clock.now().as_secs();
    let mut token = role.bearer_token(&link, &room, &identity, RevokedTokens::default(), now_s);
    token.exp = Some(expires_at);
    let token = api.authenticator.vouch_as(token.with_lineage(&lineage), caller);
    let token = sign(&api, Some(&caller.key), &token)?;

    let url = format!("{}#token={token}", watch_url(&api, &request.parts.headers, &stream, &play));
    Ok(ProtoJson(pb::StreamHostLink { url, token, expires_at }))
}

fn expiry_s(api: &LiveApi, request: &LinkRequest, valid_s_max: u64) -> Result<u64, Error> {
    let valid_s = request.body()?.valid_for.map_or(invite_link::VALID_S_DEFAULT, u64::from);
    if !(1..=valid_s_max).contains(&valid_s) {
        return Err(Error::field("validFor", format!("1 to {valid_s_max} seconds are allowed")));
    }
    Ok(api.clock.now().as_secs() + valid_s)
}

fn signatures(
    api: &LiveApi,
    request: &LinkRequest,
    stream: &StreamName,
    until_s: u64,
) -> Result<Signatures, Error> {
    if !is_name(stream.as_str()) {
        return Err(Error::Malformed("a stream's name has 1 to 128 letters, digits, _, - and ."));
    }
    if is_off_air(stream.as_str()) {
        return Err(Error::Malformed("this name is reserved for the recording of a call"));
    }
    let origin = api.config.origin.as_ref().ok_or(Error::NotFound)?;
    let recorded_since = request.body()?.recorded_since;
    let since_s = recorded_since.map_or_else(|| api.clock.now().as_secs(), u64::from);
    let maker = api.authenticator.link_maker(&request.caller);
    Ok(origin.signatures(stream, since_s, until_s, &maker))
}

fn watch_url(api: &LiveApi, headers: &HeaderMap, stream: &StreamName, query: &str) -> String {
    let Host { scheme, authority, .. } = api.host(headers);
    let prefix = cluster_http::path_prefix::current();
    format!("{scheme}://{authority}{prefix}/watch/{}", with_query(stream, query))
}

fn with_query(stream: &StreamName, query: &str) -> String {
    if query.is_empty() { stream.to_string() } else { format!("{stream}?{query}") }
}
