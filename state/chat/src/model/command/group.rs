//! Group commands.

use alloc::{
    boxed::Box,
    collections::{BTreeMap, BTreeSet},
    string::String,
    vec::Vec,
};

use proto::{
    im::{
        NewMember, Role,
        id::{ClientKey, GroupId, UserId},
    },
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use super::{ExtraRules, GroupRulesChange};
use crate::model::group::{GroupInfo, GroupKind, GroupRules};

/// An action on a group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum GroupAction {
    /// Makes it. With an equal key again: nothing more happens.
    Create(Box<NewGroup>),
    /// Updates its profile.
    Update(Box<GroupChange>),
    /// Replaces its rules. Owner.
    SetRules(Box<GroupRules>),
    /// Dismisses it. Owner.
    Dismiss,
    /// Joins, or asks to.
    Join {
        /// Words for the administrators.
        message: String,
    },
    /// Takes a request to join back.
    CancelJoin,
    /// Answers a request to join. Administrators.
    AnswerJoin {
        user: UserId,
        /// Whether it is let in.
        accept: bool,
    },
    /// Brings users in, at most `PAGE_MAX`, of the back end `IMPORT_MAX`. Those who cannot be are
    /// named in the reply.
    Invite { users: BTreeSet<UserId> },
    /// Leaves.
    Leave,
    /// Removes members, at most `PAGE_MAX`. Needs a higher role.
    Remove {
        users: BTreeSet<UserId>,
        /// Bans them until then, too; `LogTime(u64::MAX)`: for ever.
        ban_until: Option<LogTime>,
    },
    /// Bans a user, and removes them if they are a member. Administrators.
    Ban {
        user: UserId,
        /// Until when; `None`: for ever.
        until: Option<LogTime>,
    },
    /// Ends that. Administrators.
    Unban { user: UserId },
    /// Makes a member an administrator, or no longer. Owner.
    SetRole {
        user: UserId,
        /// `Admin` or `Member`.
        role: Role,
    },
    /// Gives the group to a member. Owner.
    Transfer {
        /// The new owner.
        to: UserId,
    },
    /// Mutes a member until a time; a past time unmutes. Needs a higher role.
    Mute { user: UserId, until: LogTime },
    /// Mutes all members except administrators. Administrators.
    MuteAll {
        /// Whether it is on.
        on: bool,
    },
    /// Changes a member's card and fields: its own, or who stands higher.
    UpdateMember {
        user: UserId,
        /// The card; `None` stays.
        card: Option<String>,
        /// Fields to set, or to remove (`None`).
        custom: BTreeMap<String, Option<String>>,
    },
    /// Changes an attribute.
    SetAttribute {
        key: String,
        /// Its value; `None` removes it.
        value: Option<String>,
        /// Only if it has this version; 0: only if there is none. `None`: in any case.
        expected: Option<u64>,
    },
    /// Adds to a counter, which begins with 0.
    Count {
        /// Its key.
        name: String,
        /// The increment.
        add: i64,
        /// The request's key.
        key: ClientKey,
    },
    /// Removes a counter.
    RemoveCounter {
        /// Its key.
        name: String,
    },
    /// Brings members in as they were elsewhere, at most `IMPORT_MAX`. Nothing is said in the
    /// conversation. Back end only.
    Import {
        /// The records; an existing member stays as it is.
        members: Vec<NewMember>,
    },
    /// Changes some of its rules. Owner.
    ChangeRules(Box<GroupRulesChange>),
    /// The acting user comes in without approval. Back end only (the endpoint has checked the
    /// link).
    JoinByLink {
        /// Who made the link, and counts as the inviter.
        maker: Option<UserId>,
    },
    /// Makes it as a channel of a community. Administrators of the community. With an equal key
    /// again: nothing more happens.
    CreateChannel(Box<NewChannel>),
    /// `Create`, with rules that `GroupRules` lacks.
    CreateWithExtraRules { new: Box<NewGroup>, extra: ExtraRules },
    /// `ChangeRules`, with rules that `GroupRules` lacks.
    ChangeExtraRules { change: Box<GroupRulesChange>, extra: ExtraRules },
}

/// A group to be made.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewGroup {
    /// The request's key.
    pub key: ClientKey,
    pub kind: GroupKind,
    /// Its profile.
    pub info: GroupInfo,
    /// Its rules; `None`: those of its kind.
    pub rules: Option<GroupRules>,
    /// First members beside the owner (the acting user), at most `PAGE_MAX`.
    pub members: BTreeSet<UserId>,
}

/// A channel to be made.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewChannel {
    /// The request's key.
    pub key: ClientKey,
    pub community: GroupId,
    /// Its profile.
    pub info: GroupInfo,
    /// Only those members of the community are in it who are invited.
    pub is_private: bool,
    /// Who is invited at once, at most `PAGE_MAX`.
    pub members: BTreeSet<UserId>,
}

/// A change of a group's profile. Fields that are `None` stay.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupChange {
    pub name: Option<String>,
    /// Avatar URL.
    pub avatar: Option<String>,
    /// A description.
    pub about: Option<String>,
    /// Its pinned announcement.
    pub notice: Option<String>,
    /// Fields to set, or to remove (`None`).
    pub custom: BTreeMap<String, Option<String>>,
}
