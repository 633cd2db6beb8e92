//! What the routes that stand for frames of the chat socket do, as the API reference lists them.

use im_server::rest::routes::Route;

/// Each under its frame, or under the field that turns the frame into its opposite.
const SUMMARIES: &[(&str, &str)] = &[
    ("accountGet", "Returns the user's own account."),
    ("block", "Blocks a user."),
    ("unblock", "Unblocks a user."),
    ("blockList", "Lists the users whom the user has blocked."),
    ("channelCreate", "Creates a channel in a community."),
    ("channelList", "Lists the channels of a community."),
    ("contactRulesSet", "Sets who may contact the user."),
    ("conversationGet", "Returns one of the user's conversations."),
    ("conversationHide", "Hides a conversation or clears its history, for the user alone."),
    ("conversationList", "Lists the user's conversations."),
    ("conversationSet", "Updates the user's settings for a conversation."),
    ("cursorsGet", "Lists how far the members of a conversation have read."),
    ("delivered", "Notes up to which message a device has received a conversation."),
    ("deliveredMany", "Notes how far a device has received up to 100 conversations."),
    ("deviceList", "Lists the user's devices."),
    ("deviceRemove", "Logs one of the user's devices out."),
    ("edit", "Replaces the content of the user's own message."),
    ("editsGet", "Lists the earlier versions of a message."),
    ("follow", "Follows a user."),
    ("unfollow", "Stops following a user."),
    ("followList", "Lists whom the user follows, or the user's followers."),
    ("friendAnswer", "Accepts or declines a friend request."),
    ("friendGroupList", "Lists the user's friend groups."),
    ("friendGroupSet", "Creates, renames or removes a friend group."),
    ("friendList", "Lists the user's friends."),
    ("friendRemove", "Removes a friend."),
    ("friendRequest", "Sends or cancels a friend request."),
    ("friendRequestList", "Lists the user's incoming or outgoing friend requests."),
    ("friendUpdate", "Updates a friend's remark or friend groups."),
    ("groupAttributeSet", "Sets or removes an attribute of a group."),
    ("groupAttributesGet", "Returns the attributes of a group."),
    ("groupBan", "Bans a user from a group."),
    ("unban", "Lifts a user's ban from a group."),
    ("groupBanList", "Lists the bans of a group."),
    ("groupCount", "Adds to a counter of a group."),
    ("groupCountersGet", "Returns the counters of a group."),
    ("groupCreate", "Creates a group."),
    ("groupDismiss", "Dismisses a group."),
    ("groupGet", "Returns a group."),
    ("groupInvite", "Invites users into a group."),
    ("groupJoin", "Joins a group, asks to join it, or cancels that request."),
    ("groupJoinAnswer", "Accepts or declines a request to join a group."),
    ("groupJoinList", "Lists the requests to join a group."),
    ("groupLeave", "Leaves a group."),
    ("groupMemberList", "Lists the members of a group."),
    ("groupMemberUpdate", "Updates a member's card or custom fields."),
    ("groupMute", "Mutes a member until a time, or ends that."),
    ("groupMuteAll", "Mutes a whole group, or ends that."),
    ("groupRemove", "Removes members from a group, and bans them if asked to."),
    ("groupRole", "Sets a member's role."),
    ("groupRulesSet", "Sets the rules of a group."),
    ("groupTransfer", "Makes another member the owner of a group."),
    ("groupUpdate", "Updates a group; absent fields are unchanged."),
    ("hideMessages", "Deletes up to 100 messages for the user alone."),
    ("mentionsGet", "Lists the messages that mention the user."),
    ("pinMessage", "Pins a message."),
    ("unpin", "Unpins a message."),
    ("pinsGet", "Lists the pinned messages of a conversation."),
    ("profileGet", "Returns the profiles of up to 100 users."),
    ("profileSet", "Updates the user's profile; absent fields are unchanged."),
    ("pull", "Returns messages of a conversation."),
    ("react", "Adds a reaction to a message, or removes it."),
    ("reactionsGet", "Lists who gave a reaction to a message."),
    ("read", "Marks a conversation as read up to a message."),
    ("receiptsGet", "Returns the read receipts of a message."),
    ("relationGet", "Returns the user's relation to another user."),
    ("revisionsGet", "Lists the messages that changed after a revision."),
    ("schedule", "Has a message sent later, or replaces the one with its cmid."),
    ("scheduledCancel", "Removes a scheduled message that has not been sent."),
    ("scheduledList", "Lists the user's scheduled messages."),
    ("search", "Finds messages in the user's conversations by words."),
    ("send", "Sends a message. Repeated with the same cmid, it is stored once."),
    ("sync", "Returns what has changed for the user since the last sync."),
    ("threadFollow", "Follows a thread."),
    ("threadGet", "Returns a thread with the user's cursor and unread count."),
    ("threadList", "Lists the threads of a conversation, or those that the user follows."),
    ("unreadGet", "Returns the user's unread counts."),
    ("withdraw", "Recalls or deletes a message for everybody."),
];

/// The summary of a route. A test sees to it that each has one.
pub(super) fn of(route: &Route) -> &'static str {
    // Users and threads are both unfollowed by a field of that name.
    if route.frame == "threadFollow" && !route.fixed.is_empty() {
        return "Stops following a thread.";
    }

    let name = if route.fixed.is_empty() { route.frame } else { route.fixed };
    SUMMARIES.iter().find(|(known, _)| *known == name).map_or("", |(_, summary)| summary)
}

#[cfg(test)]
mod tests {
    use im_server::rest::routes::ROUTES;

    #[test]
    fn every_route_has_a_summary() {
        let without: Vec<_> = ROUTES.iter().filter(|route| super::of(route).is_empty()).collect();
        assert!(without.is_empty(), "{without:?}");
    }
}
