//! The client's errors, arguments and results.

use sdk_client::{
    Error as ChatError, GroupChange, MemberFailure, MemberPage, ProfileChange, PushTarget,
    SearchPage,
    model::{EndReason, Failure, Member, Message},
    pb::Platform,
};

/// Why a call failed.
#[uniffi::remote(Error)]
pub enum ChatError {
    Refused { failure: Failure },
    Invalid { field: String, cause: String },
    Full { what: String, limit: u32 },
    Unreachable { cause: String },
    OutcomeUnknown,
    Ended { reason: EndReason },
    Locked,
    Storage { cause: String },
    Suspended,
    Closed,
}

/// The kind of a device.
#[uniffi::remote(Enum)]
pub enum Platform {
    Web,
    Ios,
    Android,
    Windows,
    Mac,
    Linux,
    Other,
}

/// A page of the messages that the server found.
#[uniffi::remote(Record)]
pub struct SearchPage {
    pub messages: Vec<Message>,
    pub next: Option<String>,
}

/// A change of a group. What is left out stays as it is.
#[uniffi::remote(Record)]
pub struct GroupChange {
    #[uniffi(default)]
    pub name: Option<String>,
    #[uniffi(default)]
    pub avatar: Option<String>,
    #[uniffi(default)]
    pub about: Option<String>,
    #[uniffi(default)]
    pub notice: Option<String>,
}

/// A user who was not invited or removed.
#[uniffi::remote(Record)]
pub struct MemberFailure {
    pub user: String,
    pub failure: Failure,
}

/// A page of a group's members.
#[uniffi::remote(Record)]
pub struct MemberPage {
    pub members: Vec<Member>,
    pub next: Option<String>,
}

/// A change of the user's profile. What is left out stays as it is.
#[uniffi::remote(Record)]
pub struct ProfileChange {
    #[uniffi(default)]
    pub name: Option<String>,
    #[uniffi(default)]
    pub avatar: Option<String>,
    #[uniffi(default)]
    pub about: Option<String>,
}

/// Where the device receives push notifications.
#[uniffi::remote(Enum)]
pub enum PushTarget {
    Fcm {
        token: String,
    },
    Apns {
        token: String,
        #[uniffi(default)]
        voip_token: Option<String>,
        #[uniffi(default)]
        topic: Option<String>,
        #[uniffi(default)]
        sandbox: bool,
    },
    UnifiedPush {
        endpoint: String,
        p256dh: String,
        auth: String,
    },
    Webhook {
        vendor: String,
        token: String,
    },
}
