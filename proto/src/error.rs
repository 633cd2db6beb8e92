//! Stable error numbers. A number is never reused; docs/reference/errors.md is generated from this
//! table.

use alloc::string::{String, ToString as _};
use core::{fmt, time::Duration};

use crate::id::NodeId;

/// What a client may do about an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Retry {
    /// The same request will fail again.
    Never,
    /// The same request may succeed after this long.
    After(Duration),
    /// Another node must be asked.
    Elsewhere(NodeId),
}

macro_rules! codes {
    ($($number:literal $name:ident $text:literal $action:literal;)*) => {
        /// Every error a client can meet, by number: 1xxx access and protocol, 2xxx rooms, 3xxx
        /// chat, 4xxx media, 5xxx node, 6xxx push and SMS, 7xxx files, 8xxx media library,
        /// 9xxx internal.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[repr(u16)]
        #[non_exhaustive]
        pub enum ErrorCode {
            $(#[doc = $text] $name = $number,)*
        }

        impl ErrorCode {
            /// Every code, ascending.
            pub const ALL: &'static [Self] = &[$(Self::$name,)*];

            /// The stable name, as written in error bodies.
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self { $(Self::$name => stringify!($name),)* }
            }

            /// A human-readable description.
            #[must_use]
            pub const fn text(self) -> &'static str {
                match self { $(Self::$name => $text,)* }
            }

            /// What the client should do next.
            #[must_use]
            pub const fn action(self) -> &'static str {
                match self { $(Self::$name => $action,)* }
            }
        }
    };
}

codes! {
    1001 TokenMissing "no access token was sent" "Send the token in the access_token query parameter or as a bearer token.";
    1002 TokenMalformed "the access token is not a signed JWT of at most 1 MiB" "Make the token with a server SDK or `stoa token`.";
    1003 TokenUnknownKey "the access token was issued by an unknown API key" "Use one of the keys configured on the node.";
    1004 TokenForged "the access token's signature does not match its key" "Sign with the secret that belongs to the API key.";
    1005 TokenExpired "the access token has expired or is not valid yet" "Ask your back end for a new token; compare clocks.";
    1006 GrantMissing "the access token does not grant this" "Issue a token with the grant named in the message.";
    1007 WrongRoom "the access token is for another room" "Issue a token for the room that is asked for.";
    1008 IdentityMissing "the access token names no identity" "Set the token's subject to the participant's identity.";
    1010 MalformedRequest "the request could not be read" "Correct the request; the message says which part.";
    1011 RequestTooLarge "the request is larger than its limit" "Send less; the message names the limit.";
    1012 RateLimited "too many requests" "Wait, then try again.";
    1013 NotFound "there is no such resource" "Check the path against docs/.";
    1014 UnsupportedRequest "the request is known but not supported here" "See docs/compatibility.md for what is supported.";
    1015 KeyReused "the idempotency key was used for another request" "Use a fresh key for every request.";
    1016 TooSlow "the client reads too slowly" "Connect again and resume; read faster, or ask for less.";
    1017 MethodUnknown "the path has no such method" "Use one of the methods that the Allow header names; /v1/openapi.json lists them.";
    1020 OperatorSessionEnded "the operator's session has ended" "Sign in again.";
    1021 RoleMissing "the operator's role does not allow this" "Ask an administrator for the role that the message names.";
    1022 SignInRefused "the sign-in is refused" "Try again; if it stays so, ask an administrator.";
    1023 ProviderFailed "the identity provider gave no usable answer" "Try again; if it stays so, check the provider and its configuration.";
    1024 OperatorExists "another operator has this name" "Choose another name, or remove that operator.";
    1070 KeyNotPermitted "the API key may not sign this grant" "The message names key and grant. Sign with another key, or add the grant to key_grants.";
    1071 NameNotOwned "the name is not one of the caller's application" "Begin it with the application's name and two hyphens.";
    1072 NotForApplications "the route is not open to applications" "Use an API key that is outside all applications.";
    1073 ApplicationLimitReached "the application has reached one of its limits" "Wait until less is used, or have the named limit raised.";
    1074 ApplicationSuspended "the application is suspended or deleted" "Ask the cluster's operator.";
    2001 RoomNotFound "the room does not exist" "Create the room, or check its name.";
    2002 RoomFull "the room is full" "Wait for a participant to leave, or raise max_participants.";
    2003 ParticipantNotFound "there is no such participant in the room" "List the participants and use one of their identities.";
    2004 TrackNotFound "there is no such track in the room" "List the participant's tracks and use one of their ids.";
    2005 NotPermitted "the participant's permissions do not allow this" "Ask a moderator to change the permission.";
    2006 NameTooLong "a name or identity is longer than 256 bytes" "Use a shorter one.";
    2007 MetadataTooLarge "metadata or attributes are larger than their limit" "Keep metadata below 512 KiB and attributes below 64 KiB.";
    2008 TooManyTracks "the participant has reached its track limit" "Unpublish a track first.";
    2009 RemoteUnmuteDisabled "a moderator may not unmute another participant's track" "Ask the participant, or set room.enable_remote_unmute.";
    2010 StaleSession "the session is no longer known" "Join again.";
    2011 RoomExists "the room exists with other settings" "Use the existing room or delete it first.";
    2012 NothingPublished "the room has nothing to watch" "Wait until a track is published.";
    2020 RoomLocked "the room is locked" "Ask a host to unlock it.";
    2021 AwaitingAdmission "a host has yet to admit the participant from the waiting room" "Try again every few seconds, which keeps the place.";
    2022 AdmissionDenied "a host has turned the participant away, or removed them" "Ask a host to admit them.";
    2070 TooManyRevocations "the tokens were not revoked, because a limit is reached" "A removal still happens. Let the tokens expire, or use another room.";
    2080 DispatchNotFound "the room has no such agent dispatch" "List the room's dispatches and use one of their ids.";
    2081 RpcFailed "the participant answered a call with an error, or not in time" "Look at `rpc_code` in the error's `meta`.";
    2090 IdentityTaken "the destination room has another participant with this identity" "Remove that participant first. Repeating a forward is no error.";
    2091 ParticipantForwarded "the participant is forwarded from another room" "Make the call for the room that it is connected to.";
    2092 TooManyForwards "the participant is forwarded to too many rooms" "The limit is 100 rooms. Remove the participant from a room first.";
    2100 SipDisabled "the telephone is not turned on" "Set sip.secret on every node, and install stoa-mixer beside stoa.";
    2101 SipEntryNotFound "there is no such SIP trunk or dispatch rule" "List them and use one of their ids.";
    2102 SipOverlap "another SIP trunk or dispatch rule takes the same calls" "Give them different numbers, addresses or PINs; the message names it.";
    2103 SipCallFailed "the telephone call or its transfer failed" "Look at `sip_status_code` in the error's `meta`.";
    2104 SipLimitReached "a limit of telephone calls is reached" "Wait for calls to end, or raise the key that the message names.";
    2105 SipDestinationRefused "calls to this number or address are not allowed" "Use another one, or change the key that the message names.";
    2106 SipCallExists "this telephone call or transfer is under way already" "Wait for its end.";
    3001 AccountNotFound "the account does not exist" "Check the id; a deleted account does not come back.";
    3002 AccountExists "the account id is taken" "Use another id, or log in.";
    3003 AccountDisabled "the account is disabled" "Ask an administrator.";
    3004 SessionEnded "the session has ended" "Log in again.";
    3005 RefreshInvalid "the refresh token is not valid" "Log in again.";
    3006 ActorMissing "the action needs an acting user" "Name the acting user in the request.";
    3007 ChatNotPermitted "the role or the account does not allow this" "Ask a user with the required role; roles are in docs/.";
    3008 Oneself "this cannot be done with oneself" "Name another account.";
    3009 NotFriends "the account is not a friend" "Become friends first.";
    3010 RequestNotFound "there is no such request, or it has been answered" "Fetch the requests again.";
    3011 ContactRefused "the account does not accept this from others" "Nothing can be done but to be invited by it.";
    3012 Blocked "one of the accounts has blocked the other" "Unblock it, or leave it be.";
    3013 FriendGroupNotFound "there is no such friend group" "Fetch the friend groups again.";
    3014 GroupNotFound "the group does not exist" "Check the id; a dismissed group does not come back.";
    3015 GroupExists "the group id is taken" "Use another id.";
    3016 NotMember "the account is not a member" "Join first, or ask for members again.";
    3017 AlreadyMember "the account is a member already" "Nothing needs to be done.";
    3018 JoinClosed "the group does not allow this join method" "Ask an administrator of the group.";
    3019 Banned "the account is banned from the group" "Ask an administrator of the group.";
    3020 Muted "the member or the whole group is muted" "Wait until the time in the message.";
    3021 OwnerStays "the owner cannot leave the group" "Transfer or dismiss the group.";
    3022 KindForbids "groups of this kind do not have this" "See docs/ for what each kind of group has.";
    3023 AttributeChanged "the attribute was changed concurrently" "Fetch it and repeat with its version.";
    3024 CounterOverflow "the counter would overflow" "Remove the counter and begin again.";
    3025 ConversationNotFound "there is no such conversation for the account" "A private conversation opens with its first message.";
    3026 MessageNotFound "there is no such message, or no longer" "Fetch the history again.";
    3027 TooLate "the time to change the message is over" "Nothing can be done; an administrator still may.";
    3028 ContentInvalid "this content cannot be sent" "Correct the content; the message says why.";
    3029 GroupTooLarge "the group is too large for this" "See docs/ for limits by size.";
    3030 FieldLength "a field is empty, too long or too large" "Correct the field; the message names it and its limit.";
    3031 TooMany "a count limit is reached" "Remove some first; the message names what.";
    3032 KeyUsed "the client key was used for something else" "Make another key for another request.";
    3033 OutOfOrder "an imported message is older than the last one of its conversation" "Import in order of time, before the conversation is used.";
    3034 AlreadySent "the scheduled message has been sent" "Edit or recall the message instead.";
    3035 SlowMode "the group is in slow mode" "Show the user the wait, which the answer states; the message was not sent.";
    3040 PasswordWrong "the user or the password is wrong" "Check both. After several tries one has to wait a minute.";
    3041 SignUpClosed "sign-up is disabled" "Ask an administrator for an account.";
    3042 PasswordWeak "the password is shorter than 8 or longer than 256 bytes" "Use another password.";
    3050 LiveThrottled "live chat is throttling messages of this priority" "Wait, then send it again; the message was not sent.";
    3051 LiveNotJoined "the client is not in the live chat" "Join it first.";
    3052 LiveUnavailable "live chat has no leader now" "Try again shortly; another node takes it over.";
    3053 EnvelopeEmpty "all shares of the red envelope are claimed" "Nothing can be done; this user has no share.";
    3054 EnvelopeExpired "the red envelope has expired" "Nothing can be done; this user has no share.";
    3060 CallbackRefused "the application's back end refused this" "Show the message; it starts with the back end's own code, if any.";
    3061 CallbackUnavailable "the back end that must approve this does not answer" "Try again shortly.";
    3080 LiveSlowMode "the live chat is in slow mode" "Wait `slowModeS` after the user's last message; this one was not sent.";
    4001 SdpMalformed "the session description could not be read" "Correct the SDP; the message says where it fails.";
    4002 SdpUnacceptable "the session description offers nothing that can be used" "Offer VP8, H.264, VP9, AV1 or Opus with ICE and DTLS.";
    4003 CandidateMalformed "the ICE candidate could not be read" "Send the candidate as the browser gave it.";
    4004 MediaTimeout "media connection timed out" "Check that the UDP or TCP media ports are reachable.";
    4005 PreconditionFailed "the request does not fit the present state" "The message says what to do. After a concurrent change, read the state again.";
    4010 StreamNotFound "there is no such live stream" "Check the name; start the push or the egress first.";
    4011 StreamEnded "the stream has ended" "Check for a recording.";
    4012 StreamBusy "another publisher holds this stream" "Stop the other publisher, or use another name.";
    4013 StreamDenied "the URL's signature, the referrer or the address is not accepted" "Ask for a freshly signed URL; the message says what is wrong.";
    4014 StreamNotReady "the stream is live, but is starting or stalled" "Ask again in some seconds.";
    4101 AlreadyLive "the stream is live already" "Stop the egress that sends it, change that one, or name another stream.";
    4102 TooManyMixes "account has reached its egress limit" "Stop one first, or have the limit raised.";
    4103 LiveDisabled "mixing is not enabled here" "Install stoa-mixer beside stoa, or set egress.worker.";
    4104 LiveMinutesUsedUp "the account has used up its egress minutes" "Wait, or have the limit raised.";
    4105 PushTimedOut "the push target does not respond" "Check its URL; the push is tried again by itself.";
    4106 MixNotFound "there is no such egress" "List the egresses and use one of their ids.";
    4107 MixEnded "the egress has ended" "Start another.";
    4108 MixChanged "the egress was changed concurrently" "Fetch it and repeat with its version.";
    4109 StreamKept "stream name is reserved for another room" "Use another name or a back end's token, or wait an hour.";
    4110 MixSpecInvalid "egress request is invalid" "Correct the request; the message says which part.";
    4301 IngressNotFound "there is no such ingress" "List the ingresses and use one of their ids.";
    4302 TooManyIngresses "the ingress limit is reached" "Delete one first.";
    4303 IngressIdentityTaken "another ingress is this participant of the room" "Use another identity, or disable or delete the other ingress.";
    5001 NodeOverloaded "the node is overloaded" "Try another node, or wait.";
    5002 NodeDraining "the node is shutting down" "Join through another node.";
    5003 OutcomeUnknown "it is not known whether the request had its effect" "Repeat it with the same key: it is done once.";
    5004 NoLeader "the cluster has no leader now" "Try again shortly, here or at another node.";
    5005 DiskFull "the cluster's disks are full" "Reading and deleting still work. Try again when the operator has freed space.";
    5010 ClusterUnchanged "the cluster was not changed" "The message says why.";
    5011 FeatureNotYet "the cluster's feature level is too low for this" "`stoa cluster status` says what an upgrade or a pending application waits for.";
    5012 ConfigInvalid "the node's configuration is invalid and was not reloaded" "Correct what the message names, then reload again.";
    5020 TooManyJobs "the job limit is reached" "Stop some pulls or recordings first.";
    6001 PushNotConfigured "this kind of push is not configured" "Use a kind that is, or ask the operator to configure it.";
    6002 PushTargetInvalid "the push target's address or keys are not accepted" "Register what the platform gave; the message says what is wrong.";
    6003 PushTargetNotFound "the device has no push target" "Register one first.";
    6101 SmsNotConfigured "no SMS carrier is configured for this" "Ask the operator to configure a carrier.";
    6102 PhoneNumberInvalid "the phone number is not valid" "Write it with + and the country code.";
    6103 SmsSignatureUnapproved "the SMS signature is unknown or not approved" "Use an approved one, or have it approved.";
    6104 SmsTemplateUnapproved "the SMS template is unknown or not approved" "Use an approved one, or have it approved.";
    6105 SmsParameterInvalid "a template parameter is missing, too long or has a link" "Correct the parameter that the message names.";
    6106 SmsTooLong "the SMS has more than 500 characters" "Shorten the template or its parameters.";
    6107 SmsCountryClosed "SMS to this country is not enabled" "Ask the operator to list the country.";
    6108 SmsOptedOut "the recipient has opted out" "Do not send to this number.";
    6109 SmsRateLimited "too many SMS for this number, prefix or address" "Wait, then try again.";
    6110 SmsBudgetSpent "today's SMS budget is spent" "Wait, or have the budget raised.";
    6111 SmsWordForbidden "the SMS contains a forbidden word" "Change the text.";
    6120 CodeWrong "the verification code is wrong, expired or used" "Check it; after five tries, request a new one.";
    6121 PhoneNumberTaken "the phone number belongs to another account" "Log in with that number, or use another.";
    7001 FileNotFound "there is no such file or upload" "Upload it again.";
    7002 FileTooLarge "the file is larger than its limit or its declared length" "Send less; the message names the limit.";
    7003 FileQuotaExceeded "the account's file quota is used up" "Delete messages with files, or have the quota raised.";
    7004 LinkInvalid "the link has expired or its signature is wrong" "Request a new link.";
    7005 StorageFull "there is no space for files" "Try again later; the operator must free space.";
    7006 StorageUnavailable "the file's storage cannot be reached" "Try again shortly.";
    7007 FileDamaged "the image or video is damaged" "Send an intact file.";
    7008 FileLost "no node has the file's bytes" "Do not try again. The operator may restore them from a backup.";
    7010 UploadOffsetWrong "the offset is not that of the upload" "Fetch the offset by HEAD and continue there.";
    7011 UploadLocked "another request is writing to the upload" "Try again in a moment.";
    7012 UploadExpired "the upload has expired" "Create a new one.";
    7013 ChecksumWrong "the checksum does not match the bytes" "Send the chunk again.";
    7014 TusVersionUnsupported "the tus version is missing or not supported" "Send Tus-Resumable: 1.0.0.";
    7015 MediaTypeUnsupported "the request has the wrong Content-Type" "Send the type that the message names.";
    8001 AssetNotFound "there is no such asset" "Check the id; a deleted or expired asset does not come back.";
    8002 AssetNotReady "the asset is not ready for this" "The message says what it waits for; a failed asset has a fault.";
    8003 VersionChanged "the resource was changed concurrently" "Fetch it and repeat with its entity tag.";
    8004 CategoryNotFound "there is no such category" "List the categories and use one of their ids.";
    8005 NameTaken "the name is taken" "Use another name.";
    8006 StillInUse "something else still refers to this" "Change or delete what the message names first.";
    8007 SourceRefused "the URL, bucket or folder cannot be used" "Correct it, or ask the operator; the message says why.";
    8008 AssetWithheld "the asset is blocked, or waits for its review" "Its owner can preview it, and decide by PUT /v1/assets/{id}/review.";
    8101 TaskNotFound "there is no such task" "Check the id; tasks are kept for 30 days.";
    8102 TaskStateWrong "the task or recording is not in a state for this" "Fetch its state.";
    8103 TooManyTasks "too many tasks are waiting or running" "Wait for some to end, or cancel them.";
    8104 TemplateNotFound "there is no such template" "List the templates of the kind and use one of their numbers.";
    8105 OrchestrationNotFound "there is no such orchestration" "List the orchestrations and use one of their numbers.";
    8106 PresetReadOnly "a preset cannot be changed" "Create your own with its parameters.";
    8107 ProcessingUnavailable "a program that this needs is not installed" "Ask the operator to install what the message names.";
    8108 ProcessingFailed "the media could not be processed" "The message says why.";
    8201 KeyServerFailed "the key server gave no keys" "Check its URL and the resource id; the message has its answer.";
    9001 Internal "the node failed to do this" "Report the request id to the operator.";
}

impl ErrorCode {
    /// The stable number.
    #[must_use]
    pub const fn number(self) -> u16 {
        self as u16
    }

    /// The number under which callers of other live platforms know the same thing, where they have
    /// one.
    #[must_use]
    pub const fn known_as(self) -> Option<u32> {
        match self {
            Self::AlreadyLive | Self::StreamBusy => Some(40_000_415),
            Self::TooManyMixes => Some(20_101),
            Self::LiveDisabled => Some(20_318),
            Self::LiveMinutesUsedUp => Some(20_406),
            Self::TokenUnknownKey => Some(1_002),
            Self::PushTimedOut => Some(6_012),
            _ => None,
        }
    }
}

impl fmt::Display for ErrorCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.number(), self.name())
    }
}

/// Why the node refused, ready for the client.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct NodeError {
    /// Stable code.
    pub code: ErrorCode,
    /// Human-readable cause and remedy. Exposes no internals.
    pub message: String,
    /// Whether trying again makes sense.
    pub retry: Retry,
}

impl NodeError {
    /// A refusal that repeating the request does not change.
    #[must_use]
    pub fn new(code: ErrorCode, message: impl fmt::Display) -> Self {
        Self { code, message: message.to_string(), retry: Retry::Never }
    }
}

impl From<ErrorCode> for NodeError {
    fn from(code: ErrorCode) -> Self {
        Self::new(code, code.text())
    }
}

/// Why a command has no output.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SubmitError<R> {
    /// Its domain rejected it.
    #[error(transparent)]
    Rejected(R),
    /// It is in no log, unless the code is [`ErrorCode::OutcomeUnknown`].
    #[error(transparent)]
    Refused(NodeError),
}

impl<R: Into<Self>> From<SubmitError<R>> for NodeError {
    fn from(error: SubmitError<R>) -> Self {
        match error {
            SubmitError::Rejected(reject) => reject.into(),
            SubmitError::Refused(refusal) => refusal,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::ErrorCode;

    #[test]
    fn every_number_is_used_once_and_ascends() {
        let numbers: alloc::vec::Vec<u16> = ErrorCode::ALL.iter().map(|c| c.number()).collect();
        assert!(numbers.windows(2).all(|pair| pair[0] < pair[1]), "{numbers:?}");
    }
}
