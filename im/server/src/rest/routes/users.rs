//! The routes of a user's account, devices and relations.

use im_core::wire::pb;
use proto::error::ErrorCode;

use super::{Route, route};

pub(super) const ROUTES: &[Route] = &[
    route::<pb::AccountGet, pb::Account>(
        "GET",
        "/v1/account",
        "accountGet",
        "Returns the user's own account.",
    ),
    route::<pb::ContactRulesSet, pb::Done>(
        "PUT",
        "/v1/account/rules",
        "contactRulesSet",
        "Sets who may contact the user.",
    ),
    route::<pb::ProfileGet, pb::Profiles>(
        "GET",
        "/v1/profiles",
        "profileGet",
        "Returns the profiles of up to 100 users.",
    )
    .anybody(),
    route::<pb::ProfileSet, pb::Done>(
        "PATCH",
        "/v1/profile",
        "profileSet",
        "Updates the user's profile; absent fields are unchanged.",
    ),
    route::<pb::DeviceList, pb::Devices>(
        "GET",
        "/v1/devices",
        "deviceList",
        "Lists the user's devices.",
    ),
    route::<pb::DeviceRemove, pb::Done>(
        "DELETE",
        "/v1/sessions/{session}",
        "deviceRemove",
        "Logs one of the user's devices out.",
    ),
    route::<pb::Sync, pb::Synced>(
        "GET",
        "/v1/sync",
        "sync",
        "Returns what has changed for the user since the last sync.",
    ),
    route::<pb::FriendList, pb::Friends>(
        "GET",
        "/v1/friends",
        "friendList",
        "Lists the user's friends.",
    ),
    route::<pb::FriendRequestList, pb::FriendRequests>(
        "GET",
        "/v1/friends/requests",
        "friendRequestList",
        "Lists the user's incoming or outgoing friend requests.",
    ),
    route::<pb::FriendRequest, pb::Requested>(
        "POST",
        "/v1/friends/requests",
        "friendRequest",
        "Sends or cancels a friend request.",
    )
    .errors(&[ErrorCode::Oneself, ErrorCode::Blocked, ErrorCode::ContactRefused]),
    route::<pb::FriendAnswer, pb::Requested>(
        "POST",
        "/v1/friends/requests/{user}/answer",
        "friendAnswer",
        "Accepts or declines a friend request.",
    )
    .errors(&[ErrorCode::RequestNotFound]),
    route::<pb::FriendGroupList, pb::FriendGroups>(
        "GET",
        "/v1/friends/groups",
        "friendGroupList",
        "Lists the user's friend groups.",
    ),
    route::<pb::FriendGroupSet, pb::FriendGroup>(
        "POST",
        "/v1/friends/groups",
        "friendGroupSet",
        "Creates, renames or removes a friend group.",
    )
    .errors(&[ErrorCode::FriendGroupNotFound, ErrorCode::TooMany, ErrorCode::FieldLength]),
    route::<pb::RelationGet, pb::Relation>(
        "GET",
        "/v1/friends/{user}",
        "relationGet",
        "Returns the user's relation to another user.",
    ),
    route::<pb::FriendUpdate, pb::Done>(
        "PATCH",
        "/v1/friends/{user}",
        "friendUpdate",
        "Updates a friend's remark or friend groups.",
    )
    .errors(&[ErrorCode::NotFriends, ErrorCode::FriendGroupNotFound]),
    route::<pb::FriendRemove, pb::Done>(
        "DELETE",
        "/v1/friends/{user}",
        "friendRemove",
        "Removes a friend.",
    )
    .errors(&[ErrorCode::NotFriends]),
    route::<pb::BlockList, pb::Users>(
        "GET",
        "/v1/blocks",
        "blockList",
        "Lists the users whom the user has blocked.",
    ),
    route::<pb::Block, pb::Done>("PUT", "/v1/blocks/{user}", "block", "Blocks a user.")
        .errors(&[ErrorCode::AccountNotFound, ErrorCode::Oneself]),
    route::<pb::Block, pb::Done>("DELETE", "/v1/blocks/{user}", "block", "Unblocks a user.")
        .fixed("unblock"),
    route::<pb::FollowList, pb::Users>(
        "GET",
        "/v1/follows",
        "followList",
        "Lists whom the user follows, or the user's followers.",
    ),
    route::<pb::Follow, pb::Done>("PUT", "/v1/follows/{user}", "follow", "Follows a user.")
        .errors(&[ErrorCode::AccountNotFound, ErrorCode::Oneself, ErrorCode::Blocked]),
    route::<pb::Follow, pb::Done>(
        "DELETE",
        "/v1/follows/{user}",
        "follow",
        "Stops following a user.",
    )
    .fixed("unfollow"),
];
