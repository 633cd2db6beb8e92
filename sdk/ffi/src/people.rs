//! The client's methods for profiles, friends and groups.

use sdk_client::{
    Error as ChatError, GroupChange, MemberFailure, MemberPage, ProfileChange,
    model::{Group, GroupKind, PresenceStatus, Role},
};

use crate::client::NativeClient;

#[uniffi::export]
impl NativeClient {
    /// Changes the user's profile.
    async fn update_profile(&self, change: ProfileChange) -> Result<(), ChatError> {
        self.0.update_profile(change).await
    }

    /// Sets the user's presence, which also holds after a reconnect.
    #[uniffi::method(default(text = ""))]
    async fn set_presence(&self, status: PresenceStatus, text: String) -> Result<(), ChatError> {
        self.0.set_presence(status, &text).await
    }

    /// Asks a user to be a friend, and returns whether they are friends at once.
    #[uniffi::method(default(message = ""))]
    async fn request_friend(&self, user: String, message: String) -> Result<bool, ChatError> {
        self.0.request_friend(&user, &message).await
    }

    /// Accepts or declines a friend request.
    async fn answer_friend(&self, user: String, accept: bool) -> Result<(), ChatError> {
        self.0.answer_friend(&user, accept).await
    }

    /// Ends a friendship.
    async fn remove_friend(&self, user: String) -> Result<(), ChatError> {
        self.0.remove_friend(&user).await
    }

    /// Blocks or unblocks a user.
    #[uniffi::method(default(on = true))]
    async fn block(&self, user: String, on: bool) -> Result<(), ChatError> {
        self.0.block(&user, on).await
    }

    /// Creates a group that the user owns.
    async fn create_group(
        &self,
        kind: GroupKind,
        name: String,
        members: Vec<String>,
    ) -> Result<Group, ChatError> {
        self.0.create_group(kind, &name, members).await
    }

    /// Creates a channel in a community. With `members` it is private.
    #[uniffi::method(default(members = None))]
    async fn create_channel(
        &self,
        community: String,
        name: String,
        members: Option<Vec<String>>,
    ) -> Result<Group, ChatError> {
        self.0.create_channel(&community, &name, members).await
    }

    /// Returns the channels of a community that the user can see, the oldest first.
    async fn channels(&self, community: String) -> Result<Vec<Group>, ChatError> {
        self.0.channels(&community).await
    }

    /// Changes a group.
    async fn update_group(&self, group: String, change: GroupChange) -> Result<(), ChatError> {
        self.0.update_group(&group, change).await
    }

    /// Joins a group or asks to, and returns whether the user is a member at once.
    #[uniffi::method(default(message = ""))]
    async fn join_group(&self, group: String, message: String) -> Result<bool, ChatError> {
        self.0.join_group(&group, &message).await
    }

    /// Leaves a group.
    async fn leave_group(&self, group: String) -> Result<(), ChatError> {
        self.0.leave_group(&group).await
    }

    /// Ends a group for everybody.
    async fn dismiss_group(&self, group: String) -> Result<(), ChatError> {
        self.0.dismiss_group(&group).await
    }

    /// Invites users, and returns those for whom that failed.
    async fn invite_members(
        &self,
        group: String,
        users: Vec<String>,
    ) -> Result<Vec<MemberFailure>, ChatError> {
        self.0.invite_members(&group, users).await
    }

    /// Removes members, and returns those for whom that failed.
    async fn remove_members(
        &self,
        group: String,
        users: Vec<String>,
    ) -> Result<Vec<MemberFailure>, ChatError> {
        self.0.remove_members(&group, users).await
    }

    /// Gives a member a role.
    async fn set_role(&self, group: String, user: String, role: Role) -> Result<(), ChatError> {
        self.0.set_role(&group, &user, role).await
    }

    /// Lists a group's members. `after` is the `next` of the previous page.
    #[uniffi::method(default(after = None))]
    async fn members(&self, group: String, after: Option<String>) -> Result<MemberPage, ChatError> {
        self.0.members(&group, after.as_deref()).await
    }
}
