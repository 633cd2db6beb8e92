//! Errors specific to WHIP and WHEP sessions.

use std::time::Duration;

use cluster_http::Error;
use proto::{
    error::{ErrorCode, Retry},
    room::LeaveReason,
};
use rooms_signal::node_api::{Leave, NodeError};

/// A viewer of a room without tracks may ask again after this long.
pub(super) const NOTHING_RETRY_AFTER: Duration = Duration::from_secs(2);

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

/// A fragment is meant for an ICE session that is over.
pub(super) fn precondition_failed() -> Error {
    let message = "the entity tag or user name fragment is not of the current ICE session";
    NodeError::new(ErrorCode::PreconditionFailed, message).into()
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
