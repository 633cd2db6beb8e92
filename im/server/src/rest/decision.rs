//! What a moderator has decided, for the audit log of who did what.

use axum::Extension;
use cluster_http::{endpoint::Reply, rest::Decision};
use im_core::wire::pb;
use platform_http::protojson::ProtoJson;

/// The response `Done`, which carries a decision.
pub(super) type Decided = Reply<ProtoJson<pb::Done>>;

pub(super) fn decided(decision: Decision) -> Decided {
    Reply::new(ProtoJson(pb::Done {})).with(Extension(decision))
}
