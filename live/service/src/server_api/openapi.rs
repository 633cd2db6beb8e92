//! The methods of these services as the OpenAPI document lists them.

use cluster_http::{
    endpoint::{Anonymous, Endpoint},
    twirp::method,
};

const EGRESS: &str = "roomRecord or roomAdmin for the room, or roomRecord for all rooms";
const WEB_EGRESS: &str = "roomRecord for all rooms";
const INGRESS: &str =
    "ingressAdmin or roomAdmin for the room, or ingressAdmin or roomRecord for all rooms";

#[rustfmt::skip]
pub(super) const EGRESS_SERVICE: &[Endpoint<Anonymous>] = &[
    method("/twirp/livekit.Egress/StartEgress", EGRESS,
        "Starts an egress of any kind."),
    method("/twirp/livekit.Egress/StartRoomCompositeEgress", EGRESS,
        "Starts an egress that mixes a room."),
    method("/twirp/livekit.Egress/StartParticipantEgress", EGRESS,
        "Starts an egress of one participant."),
    method("/twirp/livekit.Egress/StartTrackCompositeEgress", EGRESS,
        "Starts an egress of an audio and a video track."),
    method("/twirp/livekit.Egress/StartTrackEgress", EGRESS,
        "Starts an egress of one track."),
    method("/twirp/livekit.Egress/StartWebEgress", WEB_EGRESS,
        "Starts an egress of a web page."),
    method("/twirp/livekit.Egress/UpdateLayout", EGRESS,
        "Changes an egress's layout."),
    method("/twirp/livekit.Egress/UpdateStream", EGRESS,
        "Adds and removes an egress's push targets."),
    method("/twirp/livekit.Egress/ListEgress", EGRESS,
        "Lists egresses."),
    method("/twirp/livekit.Egress/StopEgress", EGRESS,
        "Stops an egress."),
];

#[rustfmt::skip]
pub(super) const INGRESS_SERVICE: &[Endpoint<Anonymous>] = &[
    method("/twirp/livekit.Ingress/CreateIngress", INGRESS,
        "Creates an ingress."),
    method("/twirp/livekit.Ingress/UpdateIngress", INGRESS,
        "Changes an ingress."),
    method("/twirp/livekit.Ingress/ListIngress", INGRESS,
        "Lists ingresses."),
    method("/twirp/livekit.Ingress/DeleteIngress", INGRESS,
        "Deletes an ingress."),
];
