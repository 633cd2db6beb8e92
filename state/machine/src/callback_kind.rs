//! The kinds of the events that after-callbacks report.

use serde::{Deserialize, Serialize};

macro_rules! kinds {
    ($($variant:ident $name:literal $doc:literal;)*) => {
        /// What happened. Variants are append-only.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
        pub enum Kind {
            $(#[doc = $doc] $variant,)*
        }

        impl Kind {
            /// Every kind.
            pub const ALL: &[Self] = &[$(Self::$variant,)*];

            /// Its name in the configuration and in requests.
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)*
                }
            }
        }
    };
}

kinds! {
    MessageSent "message_sent" "A user's message was stored.";
    MessageEdited "message_edited" "Its content was replaced.";
    MessageRecalled "message_recalled" "It was recalled.";
    MessageDeleted "message_deleted" "It was deleted for everybody.";
    ReactionChanged "reaction_changed" "A reaction was added or removed.";
    PinChanged "pin_changed" "A message was pinned or unpinned.";
    MessagesRead "messages_read" "A user's read cursor moved.";
    MessagesDelivered "messages_delivered" "A user's delivery cursor moved.";
    GroupCreated "group_created" "A group was created.";
    GroupChanged "group_changed" "Its profile, rules, roles, bans, requests or attributes changed.";
    GroupDismissed "group_dismissed" "It was dismissed.";
    MembersJoined "members_joined" "Users became members.";
    MembersLeft "members_left" "Members left.";
    MembersRemoved "members_removed" "Members were removed or banned.";
    FriendRequested "friend_requested" "A friend request waits for its answer.";
    FriendRefused "friend_refused" "It was refused.";
    FriendAdded "friend_added" "Two users became friends.";
    FriendRemoved "friend_removed" "They are friends no more.";
    UserBlocked "user_blocked" "A user blocked another.";
    UserUnblocked "user_unblocked" "The block was lifted.";
    AccountCreated "account_created" "An account was created.";
    AccountDisabled "account_disabled" "It was disabled.";
    AccountEnabled "account_enabled" "It was enabled again.";
    AccountDeleted "account_deleted" "It was deleted.";
    ProfileChanged "profile_changed" "Its profile changed.";
    LoggedIn "logged_in" "A device logged in.";
    LoggedOut "logged_out" "A login ended.";
    DeviceOnline "device_online" "A device opened a chat socket.";
    DeviceOffline "device_offline" "Its socket closed.";
    FileStored "file_stored" "An upload became a file.";
    FileDeleted "file_deleted" "A file was deleted.";
    PushFailed "push_failed" "A push failed for good.";
    SmsReport "sms_report" "An SMS reached its final state.";
    ReportCreated "report_created" "A message or a user was reported.";
    ReportClosed "report_closed" "The report was reviewed, expired or went with an erasure.";
    ScheduledMessageFailed "scheduled_message_failed" "A scheduled message was refused.";
    EnvelopeClaimed "envelope_claimed" "Somebody got a share of a red envelope.";
    EnvelopeEnded "envelope_ended" "It is empty, or has expired.";
    AccountErased "account_erased" "No API shows a person's data any more.";
    AccountPurged "account_purged" "No node's disk has it any more.";
    MessagesRemoved "messages_removed" "All that a user had written was removed.";
}

impl Kind {
    /// Whether a subscription that names no kinds has it. The others are as frequent as messages.
    #[must_use]
    pub const fn is_default(self) -> bool {
        !matches!(
            self,
            Self::MessagesRead | Self::MessagesDelivered | Self::DeviceOnline | Self::DeviceOffline
        )
    }
}
