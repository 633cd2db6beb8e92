//! Why a call ends, in the terms of the operator, the far end and the room.

use cluster_http::Error;
use phone_core::{call::CallEnd, diagnosis::Symptom, message::Status};
use proto::{error::ErrorCode, room::LeaveReason};

/// The end of a call.
#[derive(Clone, Debug)]
pub(crate) struct Ending {
    /// The call's facts make its cause of it.
    pub(crate) symptom: Symptom,
    /// The final response to its INVITE, if it has not been answered.
    pub(crate) status: Status,
    pub(crate) reason: LeaveReason,
    /// The status says what the far end has done, or failed to do.
    is_of_far_end: bool,
}

impl Ending {
    fn new(code: u16, reason: LeaveReason, cause: impl Into<String>) -> Self {
        Self::of_symptom(code, reason, Symptom::Stated(cause.into()))
    }

    fn of_symptom(code: u16, reason: LeaveReason, symptom: Symptom) -> Self {
        Self { symptom, status: Status::new(code), reason, is_of_far_end: false }
    }

    /// An outbound call that we give up is cancelled. Our refusal of a caller, such as 486, would
    /// read as the callee's, and have back ends dial again.
    pub(crate) fn for_outbound(self) -> Self {
        if self.is_of_far_end { self } else { Self { status: Status::new(487), ..self } }
    }

    pub(crate) fn of_line(end: CallEnd) -> Self {
        let (status, reason) = match &end {
            CallEnd::Bye | CallEnd::Local | CallEnd::Cancelled | CallEnd::Transferred => {
                (Status::new(487), LeaveReason::ClientInitiated)
            }
            CallEnd::NoResponse => (Status::new(408), LeaveReason::SipTrunkFailure),
            CallEnd::Disconnected => (Status::new(503), LeaveReason::SipTrunkFailure),
            CallEnd::Expired => (Status::new(408), LeaveReason::SignalLost),
            CallEnd::Media(_) => (Status::new(488), LeaveReason::MediaFailed),
            CallEnd::Refused(status) => {
                let reason = match status.code {
                    403 | 486 | 600 | 603 => LeaveReason::UserRejected,
                    404 | 408 | 410 | 480 | 484 | 487 | 604 => LeaveReason::UserUnavailable,
                    _ => LeaveReason::SipTrunkFailure,
                };
                (status.clone(), reason)
            }
        };
        Self { symptom: Symptom::Line(end), status, reason, is_of_far_end: true }
    }

    /// The participant is out of the room.
    pub(crate) fn of_room(reason: LeaveReason) -> Self {
        let (code, cause) = match reason {
            LeaveReason::Removed => (603, "the participant was removed"),
            LeaveReason::RoomDeleted | LeaveReason::RoomClosed => (486, "the room was closed"),
            LeaveReason::DuplicateIdentity => (486, "another participant took its identity"),
            LeaveReason::ServerShutdown => return Self::node_stops(),
            _ => (503, "the participant lost its session"),
        };
        Self::new(code, reason, cause)
    }

    /// The log or the room has refused the call.
    pub(crate) fn refused(error: &Error) -> Self {
        let code = match error.code() {
            ErrorCode::RoomLocked | ErrorCode::ApplicationSuspended => 403,
            ErrorCode::AdmissionDenied => 603,
            ErrorCode::RoomNotFound => 404,
            ErrorCode::RoomFull
            | ErrorCode::ApplicationLimitReached
            | ErrorCode::SipLimitReached
            | ErrorCode::TooMany
            | ErrorCode::RateLimited => 486,
            ErrorCode::SipCallExists => 482,
            _ => 503,
        };
        Self::new(code, LeaveReason::Removed, error.to_string())
    }

    pub(crate) fn not_taken(code: u16) -> Self {
        Self::of_symptom(code, LeaveReason::ClientInitiated, Symptom::RingingTimeout)
    }

    pub(crate) fn unanswered() -> Self {
        let ending = Self::of_symptom(408, LeaveReason::UserUnavailable, Symptom::RingingTimeout);
        Self { is_of_far_end: true, ..ending }
    }

    pub(crate) fn wrong_pin() -> Self {
        Self::new(403, LeaveReason::Removed, "the PIN was wrong too often")
    }

    pub(crate) fn pin_ended() -> Self {
        Self::new(403, LeaveReason::Removed, "the meeting's PIN ended while the caller waited")
    }

    pub(crate) fn by_rpc() -> Self {
        Self::new(486, LeaveReason::ClientInitiated, "lk.sip.EndCall ended the call")
    }

    pub(crate) fn media_timeout() -> Self {
        Self::of_symptom(408, LeaveReason::MediaFailed, Symptom::MediaTimeout)
    }

    pub(crate) fn abandoned() -> Self {
        Self::new(503, LeaveReason::Removed, "its agent failed, and nobody else came")
    }

    pub(crate) fn encrypted() -> Self {
        let cause = "all audio of the room is encrypted end to end, and a telephone has no key";
        Self::new(488, LeaveReason::MediaFailed, cause)
    }

    pub(crate) fn too_long() -> Self {
        Self::new(487, LeaveReason::ClientInitiated, "the call reached its longest duration")
    }

    pub(crate) fn node_stops() -> Self {
        Self::new(503, LeaveReason::ServerShutdown, "the node stopped")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_outbound_call_is_busy_only_if_the_callee_says_so() {
        let code = |ending: Ending| ending.for_outbound().status.code;
        assert_eq!(code(Ending::of_room(LeaveReason::RoomDeleted)), 487);
        assert_eq!(code(Ending::of_room(LeaveReason::Removed)), 487);
        assert_eq!(code(Ending::by_rpc()), 487);
        assert_eq!(code(Ending::of_line(CallEnd::Refused(Status::new(486)))), 486);
        assert_eq!(code(Ending::unanswered()), 408);
    }
}
