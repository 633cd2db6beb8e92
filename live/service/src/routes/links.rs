//! Endpoints of links, which show two hosts in each other's room: `/v1/rooms/{room}/links`.

use axum::extract::State;
use cluster_http::{
    Caller, Error,
    endpoint::{ApiCaller, ApiRequest, Created, Endpoint, Endpoints, PathParameters, Right},
};
use platform_http::protojson::{ProtoJson, pb};
use proto::{error::ErrorCode, id::RoomName};
use state_streams::links::{self, Host, Link, LinkCommand, Links};

use crate::routes::{LiveApi, api::egress::minted};

const ALL: &str = "/v1/rooms/{room}/links";
const ONE: &str = "/v1/rooms/{room}/links/{id}";

/// See [`require_rights`].
const HOST: Right<ApiCaller> =
    Right::new("roomAdmin or roomRecord for the room", |caller, parts| {
        require_rights(caller, &ApiCaller::room_in_path(parts)?)
    });

const CREATE: Endpoint<ApiCaller> = Endpoint::post(
    ALL,
    HOST.and_in_handler("the same for the other room, as roomRecord for all rooms gives it"),
    "Shows a host of this room and a host of another in each other's room. Repeating the request \
     returns the same link. An operator's token may create links too. If either room refuses its \
     guest, nothing changes.",
)
.names_in_handler()
.errors(&[
    ErrorCode::ParticipantNotFound,
    ErrorCode::AdmissionDenied,
    ErrorCode::TooMany,
    ErrorCode::RoomNotFound,
]);
const LIST: Endpoint<ApiCaller> = Endpoint::get(
    ALL,
    HOST,
    "Lists the links of a room, from whichever of their rooms they were created.",
)
.names_in_path();
const END: Endpoint<ApiCaller> = Endpoint::delete(
    ONE,
    HOST,
    "Ends a link, from either of its rooms. Each host leaves the other host's room.",
)
.names_in_path()
.errors(&[ErrorCode::NotFound]);

pub(super) fn endpoints(endpoints: Endpoints<LiveApi>) -> Endpoints<LiveApi> {
    endpoints.serve(LIST, list).serve(CREATE, create).serve(END, end)
}

/// A token names at most one room, so only a back end's or an operator's passes this for two.
/// `destinationRoom` does not count: it lets somebody into a room, and must not take anybody out.
fn require_rights(caller: &Caller, room: &RoomName) -> Result<(), Error> {
    caller.require_room_admin(room).or_else(|_| caller.require_egress(room))
}

async fn create(
    State(api): State<LiveApi>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::RoomLinkSpec>>,
) -> Result<Created<ProtoJson<pb::RoomLink>>, Error> {
    let pb::RoomLinkSpec { identity, peer_room, peer_identity } = request.body()?;
    if identity.is_empty() || peer_room.is_empty() || peer_identity.is_empty() {
        return Err(Error::Malformed("a link needs identity, peerRoom and peerIdentity"));
    }
    let peer = Host { room: peer_room.into(), identity: peer_identity.into() };
    require_rights(&request.caller, &peer.room)?;

    let id = minted("LK_", &rand::random::<[u8; 12]>());
    let hosts = [Host { room: room.clone(), identity: identity.into() }, peer];
    let linked = api.submit::<Links>(&LinkCommand::Create { id, hosts }).await;
    if linked.as_ref().is_err_and(|error| error.code() == ErrorCode::TooMany) {
        metrics::counter!("stoa_room_links_refused_total").increment(1);
    }
    Ok(Created(ProtoJson(to_wire(&api, &room, linked?))))
}

async fn list(
    State(api): State<LiveApi>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::RoomLinks>, Error> {
    api.log.linearizable().await?;
    // Catching up may have brought a revocation.
    api.authenticator.check_not_revoked(&request.caller)?;

    let name = room.clone();
    let links = api.log.read(move |rows| links::of_room(rows, &name)).await?;
    let links = links.into_iter().map(|link| to_wire(&api, &room, link)).collect();
    Ok(ProtoJson(pb::RoomLinks { links }))
}

async fn end(
    State(api): State<LiveApi>,
    PathParameters((room, id)): PathParameters<(RoomName, String)>,
    _: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::Done>, Error> {
    api.submit::<Links>(&LinkCommand::End { room, id }).await?;
    Ok(ProtoJson(pb::Done {}))
}

/// A link as one of its rooms sees it.
fn to_wire(api: &LiveApi, room: &RoomName, link: Link) -> pb::RoomLink {
    let is_live = link.is_live(&api.log.state());
    let (state, fault) = match link.fault {
        _ if is_live => ("live", String::new()),
        Some(fault) => ("failed", fault),
        None => ("waiting", String::new()),
    };

    let [first, second] = link.hosts;
    let (own, peer) = if first.room == *room { (first, second) } else { (second, first) };
    pb::RoomLink {
        id: link.id,
        room: own.room.to_string(),
        identity: own.identity.to_string(),
        peer_room: peer.room.to_string(),
        peer_identity: peer.identity.to_string(),
        state: state.to_owned(),
        fault,
        created_at: link.created_at.0,
    }
}
