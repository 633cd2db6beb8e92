//! The methods of this service as the OpenAPI document lists them.

use cluster_http::{
    endpoint::{Anonymous, Endpoint},
    twirp::method,
};

const SIP_ADMIN: &str = "sip.admin";

#[rustfmt::skip]
pub(super) const SIP_SERVICE: &[Endpoint<Anonymous>] = &[
    method("/twirp/livekit.SIP/CreateSIPInboundTrunk", SIP_ADMIN,
        "Creates a trunk that takes telephone calls."),
    method("/twirp/livekit.SIP/CreateSIPOutboundTrunk", SIP_ADMIN,
        "Creates a trunk that makes telephone calls."),
    method("/twirp/livekit.SIP/CreateSIPDispatchRule", SIP_ADMIN,
        "Creates a rule that leads callers into rooms."),
    method("/twirp/livekit.SIP/UpdateSIPInboundTrunk", SIP_ADMIN,
        "Changes or replaces an inbound trunk."),
    method("/twirp/livekit.SIP/UpdateSIPOutboundTrunk", SIP_ADMIN,
        "Changes or replaces an outbound trunk."),
    method("/twirp/livekit.SIP/UpdateSIPDispatchRule", SIP_ADMIN,
        "Changes or replaces a dispatch rule."),
    method("/twirp/livekit.SIP/GetSIPInboundTrunk", SIP_ADMIN,
        "Returns an inbound trunk."),
    method("/twirp/livekit.SIP/GetSIPOutboundTrunk", SIP_ADMIN,
        "Returns an outbound trunk."),
    method("/twirp/livekit.SIP/ListSIPInboundTrunk", SIP_ADMIN,
        "Lists inbound trunks."),
    method("/twirp/livekit.SIP/ListSIPOutboundTrunk", SIP_ADMIN,
        "Lists outbound trunks."),
    method("/twirp/livekit.SIP/ListSIPTrunk", SIP_ADMIN,
        "Lists the trunks of both kinds, in their older form."),
    method("/twirp/livekit.SIP/ListSIPDispatchRule", SIP_ADMIN,
        "Lists dispatch rules."),
    method("/twirp/livekit.SIP/DeleteSIPTrunk", SIP_ADMIN,
        "Deletes a trunk."),
    method("/twirp/livekit.SIP/DeleteSIPDispatchRule", SIP_ADMIN,
        "Deletes a dispatch rule."),
    method("/twirp/livekit.SIP/CreateSIPParticipant", "sip.call",
        "Dials a telephone into a room."),
    method("/twirp/livekit.SIP/TransferSIPParticipant", "sip.call, and roomAdmin for the room",
        "Transfers a telephone call to another number."),
];
