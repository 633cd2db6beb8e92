//! Group types: kinds, rules, members, bans, attributes and pins.

use alloc::{collections::BTreeMap, string::String};
use core::time::Duration;

use proto::{
    im::{
        Role,
        id::{ClientKey, GroupId, Sequence, UserId},
    },
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use crate::model::limit::{COMMUNITY_MEMBERS_MAX, MEMBERS_MAX};

/// What kind of group it is; each is a bundle of policies.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub enum GroupKind {
    /// Colleagues or friends: members bring others in. Until the owner decides who may edit, all
    /// members may, and the owner may leave.
    #[default]
    Private,
    /// An interest group: users apply and are approved.
    Public,
    /// A meeting: any user joins, nothing is counted as unread, newcomers see what was said.
    Meeting,
    /// A community: as a meeting, but large, and counted.
    Community,
}

impl GroupKind {
    /// The rules that a group begins with. Its `members_max` is the most there may be.
    #[must_use]
    pub const fn rules(self) -> GroupRules {
        let (join, invite, members_max, open_history) = match self {
            Self::Private => (JoinRule::Closed, InviteRule::Members, MEMBERS_MAX, false),
            Self::Public => (JoinRule::Approval, InviteRule::Admins, MEMBERS_MAX, false),
            Self::Meeting => (JoinRule::Free, InviteRule::Members, MEMBERS_MAX, true),
            Self::Community => (JoinRule::Free, InviteRule::Members, COMMUNITY_MEMBERS_MAX, true),
        };
        GroupRules { join, invite, members_max, open_history, retention: None }
    }
}

/// What happens to a user who wants to join.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub enum JoinRule {
    /// Is in.
    Free,
    /// Waits for an administrator.
    #[default]
    Approval,
    /// Is refused.
    Closed,
}

/// Who may bring others in.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub enum InviteRule {
    /// Every member.
    #[default]
    Members,
    /// Administrators and the owner.
    Admins,
    /// No member.
    Nobody,
}

/// A group's pinned announcement.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Announcement {
    /// The words; empty for none.
    pub text: String,
    /// Who wrote them; `None`: the back end.
    pub by: Option<UserId>,
    pub at: LogTime,
}

/// A group, without its members and what is counted with its conversation (see `Head`).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Group {
    /// What kind it is.
    pub kind: GroupKind,
    /// Its owner; only private groups may have none.
    pub owner: Option<UserId>,
    /// The key it was made with: the same request again is not refused.
    pub key: ClientKey,
    /// When it was made.
    pub created_at: LogTime,
    /// When it was dismissed, if it was. Its id is not given to another.
    pub dismissed_at: Option<LogTime>,
    /// Its profile.
    pub info: GroupInfo,
    /// What its owner decided.
    pub rules: GroupRules,
}

/// What makes a group a channel of a community.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Channel {
    pub community: GroupId,
    /// Only those members of the community are in it who were invited.
    pub is_private: bool,
    /// Only administrators may write here, even while the community is not muted.
    pub is_muted: bool,
}

/// A group's profile.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupInfo {
    /// Name; empty for none.
    pub name: String,
    /// Avatar URL; empty for none.
    pub avatar: String,
    /// A description.
    pub about: String,
    /// Its pinned announcement.
    pub notice: Announcement,
    /// The application's fields.
    pub custom: BTreeMap<String, String>,
}

/// What a group's owner decided.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupRules {
    /// What happens to a user who wants to join.
    pub join: JoinRule,
    /// Who may bring others in.
    pub invite: InviteRule,
    /// Most members.
    pub members_max: u32,
    /// Whether newcomers see what was said before.
    pub open_history: bool,
    /// How long messages are kept; `None`: as the installation says.
    pub retention: Option<Duration>,
}

/// A participant of a conversation, private ones included.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    /// Standing; in a private conversation both are members.
    pub role: Role,
    /// Since when.
    pub joined_at: LogTime,
    /// The first message it may see.
    pub visible_from: Sequence,
    /// Up to here it has read. Never goes back; sending a message counts as reading up to it.
    pub read: Sequence,
    /// How many messages up to `read` count as unread for others; see `Message::counted`.
    pub read_counted: u64,
    /// Up to here a device of its has received. Never goes back, never below `read`.
    pub delivered: Sequence,
    /// Until when it may not write.
    pub muted_until: LogTime,
    /// Its name in this group; empty for none.
    pub card: String,
    /// The application's fields.
    pub custom: BTreeMap<String, String>,
    /// The inviter, if any.
    pub inviter: Option<UserId>,
}

/// A pending request to join.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct JoinRequest {
    /// Words of the asker.
    pub message: String,
    /// When it was asked last.
    pub at: LogTime,
    /// When it ends by itself.
    pub expires_at: LogTime,
}

/// A user's ban from a group.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ban {
    /// Who decided it; `None`: the back end.
    pub by: Option<UserId>,
    /// Since when.
    pub at: LogTime,
    /// Until when; `None`: for ever.
    pub until: Option<LogTime>,
}

/// A group's attribute.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attribute {
    pub value: String,
    /// The group's version that it was last changed with, never 0; used for compare-and-set.
    pub version: u64,
}

/// A pinned message.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pin {
    /// Who pinned it; `None`: the back end.
    pub by: Option<UserId>,
    pub at: LogTime,
}
