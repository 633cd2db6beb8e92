//! Fuzz target for the frames of agent workers.

use proto::room::model::NAME_BYTES_MAX;
use rooms_routes::agent_workers::{
    Report,
    livekit::{Encoding, Incoming, decode},
};

/// A frame of a worker, in either encoding.
pub fn frame(data: &[u8]) {
    for encoding in [Encoding::Protobuf, Encoding::Json] {
        match decode(data, encoding) {
            Some(Incoming::Report(Report::Load { load, .. })) => {
                assert!((0.0..=1.0).contains(&load), "the load {load} cannot be compared");
            }
            Some(Incoming::Report(Report::Accepted { identity, .. })) => {
                let bytes = identity.as_str().len();
                assert!((1..=NAME_BYTES_MAX).contains(&bytes), "no room takes this identity");
            }
            _ => {}
        }
    }
}
