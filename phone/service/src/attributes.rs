//! The attributes that the node gives a call. Meters, admission and agents rely on them.

use std::collections::BTreeMap;

use cluster_log::LogClient;
use proto::{
    error::NodeError,
    grant::ParticipantKind,
    id::{Identity, RoomName},
};
use state_telephony::sip_calls::call_of;

use crate::call::STATUS;

const OWN_ATTRIBUTES: [&str; 8] = [
    STATUS,
    "sip.callID",
    "sip.callIDFull",
    "sip.trunkID",
    "sip.ruleID",
    "sip.phoneNumber",
    "sip.trunkPhoneNumber",
    "sip.hostname",
];

/// Those of `attributes` that a back end may set on a participant: it may write back what it has
/// read earlier. A participant who has the kind SIP from its token takes them all.
pub(crate) async fn writable_attributes(
    log: &LogClient,
    room: &RoomName,
    identity: &Identity,
    mut attributes: BTreeMap<String, String>,
) -> Result<BTreeMap<String, String>, NodeError> {
    if !OWN_ATTRIBUTES.iter().any(|key| attributes.contains_key(*key)) {
        return Ok(attributes);
    }

    // The call may have begun at another node.
    log.try_catch_up().await;
    let participant = log.state().rooms.participant(room, identity).cloned();
    if let Some(who) = participant.filter(|who| who.kind == ParticipantKind::Sip)
        && log.read(move |rows| call_of(rows, &who).is_some()).await?
    {
        attributes.retain(|key, _| !is_own_attribute(key));
    }
    Ok(attributes)
}

/// Whether only the node sets this attribute of a call.
pub(crate) fn is_own_attribute(key: &str) -> bool {
    OWN_ATTRIBUTES.contains(&key)
}
