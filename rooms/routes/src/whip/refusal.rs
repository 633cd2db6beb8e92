//! Errors specific to WHIP and WHEP sessions.

use std::time::Duration;

use cluster_http::Error;
use proto::{
    error::{ErrorCode, Retry},
    room::LeaveReason,
};
use rooms_signal::node_api::{Leave, NodeError};

/// A viewer who finds nothing to watch may ask again after this long.
pub const NOTHING_RETRY_AFTER: Duration = Duration::from_secs(2);

/// No published track can be received by the viewer.
pub(super) fn nothing_published() -> Error {
    let code = ErrorCode::NothingPublished;
    let message = "no published track matches this offer".to_owned();
    Error::Refused(NodeError { code, message, retry: Retry::After(NOTHING_RETRY_AFTER) })
}

/// What is published cannot be received by any codec of the viewer's offer.
pub(super) fn nothing_fits() -> Error {
    super::unacceptable("the published tracks use none of the codecs of this offer")
}

/// None of the sections that a client sends on was taken.
pub(super) fn nothing_taken() -> Error {
    super::unacceptable("no codec of the offer can be used with its parameters")
}

/// Why a session ended before it was up.
pub(super) fn left(leave: &Leave) -> Error {
    let (code, message) = match leave.reason {
        LeaveReason::ServerShutdown | LeaveReason::NodeLost => return Error::Draining,
        LeaveReason::MediaFailed | LeaveReason::SignalLost => {
            (ErrorCode::MediaTimeout, "no media connection came up")
        }
        LeaveReason::ClientInitiated
        | LeaveReason::DuplicateIdentity
        | LeaveReason::Removed
        | LeaveReason::RoomDeleted
        | LeaveReason::RoomClosed
        | LeaveReason::UserRejected
        | LeaveReason::UserUnavailable
        | LeaveReason::SipTrunkFailure
        | LeaveReason::Moved => {
            (ErrorCode::StaleSession, "the session ended before it was established")
        }
    };
    NodeError::new(code, message).into()
}
