//! The HTTP status of each error code.

use axum::http::StatusCode;
use proto::error::ErrorCode;

/// The HTTP status that belongs to a code.
#[must_use]
pub const fn status_of(code: ErrorCode) -> StatusCode {
    match code {
        ErrorCode::TokenMissing
        | ErrorCode::TokenMalformed
        | ErrorCode::TokenUnknownKey
        | ErrorCode::TokenForged
        | ErrorCode::TokenExpired => StatusCode::UNAUTHORIZED,
        ErrorCode::GrantMissing
        | ErrorCode::WrongRoom
        | ErrorCode::KeyNotPermitted
        | ErrorCode::RoomLocked
        | ErrorCode::AwaitingAdmission
        | ErrorCode::AdmissionDenied
        | ErrorCode::NotPermitted => StatusCode::FORBIDDEN,
        ErrorCode::IdentityMissing
        | ErrorCode::MalformedRequest
        | ErrorCode::NameTooLong
        | ErrorCode::SdpMalformed
        | ErrorCode::CandidateMalformed => StatusCode::BAD_REQUEST,
        ErrorCode::MethodUnknown => StatusCode::METHOD_NOT_ALLOWED,
        ErrorCode::RequestTooLarge | ErrorCode::MetadataTooLarge => StatusCode::PAYLOAD_TOO_LARGE,
        ErrorCode::RateLimited | ErrorCode::TooManyJobs => StatusCode::TOO_MANY_REQUESTS,
        ErrorCode::NotFound
        | ErrorCode::RoomNotFound
        | ErrorCode::ParticipantNotFound
        | ErrorCode::TrackNotFound
        | ErrorCode::DispatchNotFound
        | ErrorCode::StaleSession => StatusCode::NOT_FOUND,
        ErrorCode::RpcFailed => StatusCode::BAD_GATEWAY,
        ErrorCode::IdentityTaken | ErrorCode::ParticipantForwarded | ErrorCode::TooManyForwards => {
            StatusCode::CONFLICT
        }
        ErrorCode::UnsupportedRequest => StatusCode::NOT_IMPLEMENTED,
        ErrorCode::RoomFull | ErrorCode::TooManyTracks | ErrorCode::TooManyRevocations => {
            StatusCode::FORBIDDEN
        }
        ErrorCode::RoomExists | ErrorCode::NothingPublished => StatusCode::CONFLICT,
        ErrorCode::SdpUnacceptable => StatusCode::NOT_ACCEPTABLE,
        ErrorCode::RemoteUnmuteDisabled | ErrorCode::PreconditionFailed => {
            StatusCode::PRECONDITION_FAILED
        }
        ErrorCode::MediaTimeout => StatusCode::GATEWAY_TIMEOUT,
        ErrorCode::NodeOverloaded
        | ErrorCode::NodeDraining
        | ErrorCode::NoLeader
        | ErrorCode::StreamNotReady => StatusCode::SERVICE_UNAVAILABLE,
        ErrorCode::ClusterUnchanged
        | ErrorCode::ConfigInvalid
        | ErrorCode::FeatureNotYet
        | ErrorCode::StreamBusy
        | ErrorCode::AlreadyLive
        | ErrorCode::StreamKept
        | ErrorCode::IngressIdentityTaken => StatusCode::CONFLICT,
        ErrorCode::StreamNotFound | ErrorCode::MixNotFound | ErrorCode::IngressNotFound => {
            StatusCode::NOT_FOUND
        }
        ErrorCode::StreamEnded | ErrorCode::MixEnded => StatusCode::GONE,
        ErrorCode::StreamDenied
        | ErrorCode::TooManyMixes
        | ErrorCode::TooManyIngresses
        | ErrorCode::NameNotOwned
        | ErrorCode::NotForApplications
        | ErrorCode::ApplicationLimitReached
        | ErrorCode::ApplicationSuspended
        | ErrorCode::LiveMinutesUsedUp => StatusCode::FORBIDDEN,
        ErrorCode::MixChanged => StatusCode::PRECONDITION_FAILED,
        ErrorCode::MixSpecInvalid => StatusCode::BAD_REQUEST,
        ErrorCode::LiveDisabled => StatusCode::NOT_IMPLEMENTED,
        ErrorCode::PushTimedOut => StatusCode::GATEWAY_TIMEOUT,
        _ => status_of_operators(code),
    }
}

/// The HTTP status that belongs to a code of operators.
const fn status_of_operators(code: ErrorCode) -> StatusCode {
    match code {
        ErrorCode::OperatorSessionEnded => StatusCode::UNAUTHORIZED,
        ErrorCode::RoleMissing | ErrorCode::SignInRefused => StatusCode::FORBIDDEN,
        ErrorCode::ProviderFailed => StatusCode::BAD_GATEWAY,
        ErrorCode::OperatorExists => StatusCode::CONFLICT,
        _ => status_of_telephone(code),
    }
}

/// The HTTP status that belongs to a code of the telephone.
const fn status_of_telephone(code: ErrorCode) -> StatusCode {
    match code {
        ErrorCode::SipDisabled => StatusCode::NOT_IMPLEMENTED,
        ErrorCode::SipEntryNotFound => StatusCode::NOT_FOUND,
        ErrorCode::SipOverlap => StatusCode::BAD_REQUEST,
        ErrorCode::SipCallFailed => StatusCode::BAD_GATEWAY,
        ErrorCode::SipLimitReached => StatusCode::TOO_MANY_REQUESTS,
        ErrorCode::SipDestinationRefused => StatusCode::FORBIDDEN,
        ErrorCode::SipCallExists => StatusCode::CONFLICT,
        _ => status_of_chat(code),
    }
}

/// The HTTP status that belongs to a code of chat.
const fn status_of_chat(code: ErrorCode) -> StatusCode {
    match code {
        ErrorCode::SessionEnded | ErrorCode::RefreshInvalid | ErrorCode::PasswordWrong => {
            StatusCode::UNAUTHORIZED
        }
        ErrorCode::AccountDisabled
        | ErrorCode::ChatNotPermitted
        | ErrorCode::NotFriends
        | ErrorCode::ContactRefused
        | ErrorCode::Blocked
        | ErrorCode::NotMember
        | ErrorCode::JoinClosed
        | ErrorCode::Banned
        | ErrorCode::Muted
        | ErrorCode::OwnerStays
        | ErrorCode::KindForbids
        | ErrorCode::TooLate
        | ErrorCode::GroupTooLarge
        | ErrorCode::LiveNotJoined
        | ErrorCode::SignUpClosed => StatusCode::FORBIDDEN,
        ErrorCode::ActorMissing
        | ErrorCode::Oneself
        | ErrorCode::ContentInvalid
        | ErrorCode::FieldLength
        | ErrorCode::TooMany
        | ErrorCode::PasswordWeak => StatusCode::BAD_REQUEST,
        ErrorCode::LiveThrottled
        | ErrorCode::LiveSlowMode
        | ErrorCode::SlowMode
        | ErrorCode::TooSlow => StatusCode::TOO_MANY_REQUESTS,
        ErrorCode::AccountNotFound
        | ErrorCode::RequestNotFound
        | ErrorCode::FriendGroupNotFound
        | ErrorCode::GroupNotFound
        | ErrorCode::ConversationNotFound
        | ErrorCode::MessageNotFound => StatusCode::NOT_FOUND,
        ErrorCode::AccountExists
        | ErrorCode::GroupExists
        | ErrorCode::AlreadyMember
        | ErrorCode::AttributeChanged
        | ErrorCode::KeyUsed
        | ErrorCode::AlreadySent
        | ErrorCode::CounterOverflow
        | ErrorCode::OutOfOrder
        | ErrorCode::KeyReused => StatusCode::CONFLICT,
        ErrorCode::OutcomeUnknown | ErrorCode::LiveUnavailable => StatusCode::SERVICE_UNAVAILABLE,
        _ => status_of_services(code),
    }
}

/// The HTTP status that belongs to a code of callbacks, red envelopes, push, SMS or files.
const fn status_of_services(code: ErrorCode) -> StatusCode {
    match code {
        ErrorCode::PushTargetInvalid
        | ErrorCode::PhoneNumberInvalid
        | ErrorCode::SmsSignatureUnapproved
        | ErrorCode::SmsTemplateUnapproved
        | ErrorCode::SmsParameterInvalid
        | ErrorCode::SmsTooLong
        | ErrorCode::SmsWordForbidden => StatusCode::BAD_REQUEST,
        ErrorCode::CodeWrong => StatusCode::UNAUTHORIZED,
        ErrorCode::CallbackRefused
        | ErrorCode::SmsCountryClosed
        | ErrorCode::SmsOptedOut
        | ErrorCode::LinkInvalid => StatusCode::FORBIDDEN,
        ErrorCode::PushTargetNotFound | ErrorCode::FileNotFound => StatusCode::NOT_FOUND,
        ErrorCode::PhoneNumberTaken | ErrorCode::UploadOffsetWrong => StatusCode::CONFLICT,
        ErrorCode::UploadExpired
        | ErrorCode::FileLost
        | ErrorCode::EnvelopeEmpty
        | ErrorCode::EnvelopeExpired => StatusCode::GONE,
        ErrorCode::TusVersionUnsupported => StatusCode::PRECONDITION_FAILED,
        ErrorCode::FileTooLarge | ErrorCode::FileQuotaExceeded => StatusCode::PAYLOAD_TOO_LARGE,
        ErrorCode::MediaTypeUnsupported => StatusCode::UNSUPPORTED_MEDIA_TYPE,
        ErrorCode::FileDamaged => StatusCode::UNPROCESSABLE_ENTITY,
        ErrorCode::UploadLocked => StatusCode::LOCKED,
        ErrorCode::SmsRateLimited | ErrorCode::SmsBudgetSpent => StatusCode::TOO_MANY_REQUESTS,
        // The status of tus' checksum extension.
        ErrorCode::ChecksumWrong => match StatusCode::from_u16(460) {
            Ok(status) => status,
            Err(_) => StatusCode::BAD_REQUEST,
        },
        ErrorCode::PushNotConfigured | ErrorCode::SmsNotConfigured => StatusCode::NOT_IMPLEMENTED,
        ErrorCode::CallbackUnavailable | ErrorCode::StorageUnavailable => {
            StatusCode::SERVICE_UNAVAILABLE
        }
        ErrorCode::StorageFull | ErrorCode::DiskFull => StatusCode::INSUFFICIENT_STORAGE,
        _ => status_of_library(code),
    }
}

/// The HTTP status that belongs to a code of the media library.
const fn status_of_library(code: ErrorCode) -> StatusCode {
    match code {
        ErrorCode::AssetNotFound
        | ErrorCode::CategoryNotFound
        | ErrorCode::TaskNotFound
        | ErrorCode::TemplateNotFound
        | ErrorCode::OrchestrationNotFound => StatusCode::NOT_FOUND,
        ErrorCode::AssetNotReady
        | ErrorCode::NameTaken
        | ErrorCode::StillInUse
        | ErrorCode::TaskStateWrong => StatusCode::CONFLICT,
        ErrorCode::VersionChanged => StatusCode::PRECONDITION_FAILED,
        ErrorCode::SourceRefused | ErrorCode::ProcessingFailed => StatusCode::UNPROCESSABLE_ENTITY,
        ErrorCode::TooManyTasks => StatusCode::TOO_MANY_REQUESTS,
        ErrorCode::PresetReadOnly | ErrorCode::AssetWithheld => StatusCode::FORBIDDEN,
        ErrorCode::ProcessingUnavailable => StatusCode::NOT_IMPLEMENTED,
        ErrorCode::KeyServerFailed => StatusCode::BAD_GATEWAY,
        _ => StatusCode::INTERNAL_SERVER_ERROR,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_code_but_internal_has_a_status_of_its_own_class() {
        for code in ErrorCode::ALL.iter().filter(|code| **code != ErrorCode::Internal) {
            assert_ne!(status_of(*code), StatusCode::INTERNAL_SERVER_ERROR, "{code}");
        }
    }
}
