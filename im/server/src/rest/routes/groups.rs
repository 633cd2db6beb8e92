//! The routes of groups and their members.

use im_core::wire::pb;
use proto::error::ErrorCode;

use super::{Route, route};

pub(super) const ROUTES: &[Route] = &[
    route::<pb::GroupCreate, pb::Group>("POST", "/v1/groups", "groupCreate", "Creates a group.")
        .errors(&[ErrorCode::GroupExists]),
    route::<pb::GroupGet, pb::Group>("GET", "/v1/groups/{group}", "groupGet", "Returns a group.")
        .anybody()
        .errors(&[ErrorCode::GroupNotFound]),
    route::<pb::GroupUpdate, pb::Done>(
        "PATCH",
        "/v1/groups/{group}",
        "groupUpdate",
        "Updates a group; absent fields are unchanged.",
    )
    .anybody()
    .errors(&[ErrorCode::GroupNotFound, ErrorCode::NotMember, ErrorCode::ChatNotPermitted]),
    route::<pb::GroupDismiss, pb::Done>(
        "DELETE",
        "/v1/groups/{group}",
        "groupDismiss",
        "Dismisses a group.",
    )
    .anybody()
    .errors(&[ErrorCode::GroupNotFound, ErrorCode::NotMember, ErrorCode::ChatNotPermitted]),
    route::<pb::GroupRulesSet, pb::Done>(
        "PUT",
        "/v1/groups/{group}/rules",
        "groupRulesSet",
        "Sets the rules of a group.",
    )
    .anybody()
    .errors(&[
        ErrorCode::GroupNotFound,
        ErrorCode::NotMember,
        ErrorCode::ChatNotPermitted,
        ErrorCode::KindForbids,
    ]),
    route::<pb::GroupTransfer, pb::Done>(
        "PUT",
        "/v1/groups/{group}/owner",
        "groupTransfer",
        "Makes another member the owner of a group.",
    )
    .anybody()
    .errors(&[ErrorCode::GroupNotFound, ErrorCode::NotMember, ErrorCode::ChatNotPermitted]),
    route::<pb::GroupMemberList, pb::Members>(
        "GET",
        "/v1/groups/{group}/members",
        "groupMemberList",
        "Lists the members of a group, or finds them by name.",
    )
    .anybody()
    .errors(&[ErrorCode::GroupNotFound, ErrorCode::NotMember, ErrorCode::ChatNotPermitted]),
    route::<pb::GroupInvite, pb::MembersDone>(
        "POST",
        "/v1/groups/{group}/members",
        "groupInvite",
        "Invites users into a group.",
    )
    .anybody()
    .errors(&[ErrorCode::GroupNotFound, ErrorCode::JoinClosed]),
    route::<pb::GroupRemove, pb::MembersDone>(
        "POST",
        "/v1/groups/{group}/members/remove",
        "groupRemove",
        "Removes members from a group, and bans them if asked to.",
    )
    .anybody()
    .errors(&[ErrorCode::GroupNotFound, ErrorCode::NotMember, ErrorCode::ChatNotPermitted]),
    route::<pb::GroupMemberUpdate, pb::Done>(
        "PATCH",
        "/v1/groups/{group}/members/{user}",
        "groupMemberUpdate",
        "Updates a member's card or custom fields.",
    )
    .anybody()
    .errors(&[ErrorCode::GroupNotFound, ErrorCode::NotMember, ErrorCode::ChatNotPermitted]),
    route::<pb::GroupJoin, pb::Requested>(
        "POST",
        "/v1/groups/{group}/join",
        "groupJoin",
        "Joins a group, asks to join it, or cancels that request.",
    )
    .errors(&[ErrorCode::GroupNotFound, ErrorCode::JoinClosed, ErrorCode::Banned]),
    route::<pb::GroupLeave, pb::Done>(
        "POST",
        "/v1/groups/{group}/leave",
        "groupLeave",
        "Leaves a group.",
    )
    .errors(&[ErrorCode::GroupNotFound, ErrorCode::OwnerStays]),
    route::<pb::GroupJoinList, pb::Joins>(
        "GET",
        "/v1/groups/{group}/joins",
        "groupJoinList",
        "Lists the requests to join a group.",
    )
    .anybody()
    .errors(&[ErrorCode::GroupNotFound, ErrorCode::NotMember, ErrorCode::ChatNotPermitted]),
    route::<pb::GroupJoinAnswer, pb::Done>(
        "POST",
        "/v1/groups/{group}/joins/{user}",
        "groupJoinAnswer",
        "Accepts or declines a request to join a group.",
    )
    .anybody()
    .errors(&[
        ErrorCode::GroupNotFound,
        ErrorCode::NotMember,
        ErrorCode::ChatNotPermitted,
        ErrorCode::RequestNotFound,
    ]),
    route::<pb::GroupBanList, pb::Bans>(
        "GET",
        "/v1/groups/{group}/bans",
        "groupBanList",
        "Lists the bans of a group.",
    )
    .anybody()
    .errors(&[ErrorCode::GroupNotFound, ErrorCode::NotMember, ErrorCode::ChatNotPermitted]),
    route::<pb::GroupBan, pb::Done>(
        "PUT",
        "/v1/groups/{group}/bans/{user}",
        "groupBan",
        "Bans a user from a group, or from a community and its channels. A member is removed.",
    )
    .anybody()
    .errors(&[
        ErrorCode::GroupNotFound,
        ErrorCode::NotMember,
        ErrorCode::ChatNotPermitted,
        ErrorCode::AlreadyMember,
        ErrorCode::OwnerStays,
    ]),
    route::<pb::GroupBan, pb::Done>(
        "DELETE",
        "/v1/groups/{group}/bans/{user}",
        "groupBan",
        "Lifts a user's ban from a group.",
    )
    .fixed("unban")
    .anybody()
    .errors(&[ErrorCode::GroupNotFound, ErrorCode::NotMember, ErrorCode::ChatNotPermitted]),
    route::<pb::GroupMuteAll, pb::Done>(
        "PUT",
        "/v1/groups/{group}/mute",
        "groupMuteAll",
        "Mutes a whole group, or ends that.",
    )
    .anybody()
    .errors(&[ErrorCode::GroupNotFound, ErrorCode::NotMember, ErrorCode::ChatNotPermitted]),
    route::<pb::GroupMute, pb::Done>(
        "PUT",
        "/v1/groups/{group}/mutes/{user}",
        "groupMute",
        "Mutes a member until a time, or ends that.",
    )
    .anybody()
    .errors(&[ErrorCode::GroupNotFound, ErrorCode::NotMember, ErrorCode::ChatNotPermitted]),
    route::<pb::GroupRole, pb::Done>(
        "PUT",
        "/v1/groups/{group}/roles/{user}",
        "groupRole",
        "Sets a member's role.",
    )
    .anybody()
    .errors(&[
        ErrorCode::GroupNotFound,
        ErrorCode::NotMember,
        ErrorCode::ChatNotPermitted,
        ErrorCode::KindForbids,
    ]),
    route::<pb::GroupAttributesGet, pb::Attributes>(
        "GET",
        "/v1/groups/{group}/attributes",
        "groupAttributesGet",
        "Returns the attributes of a group.",
    )
    .anybody()
    .errors(&[ErrorCode::GroupNotFound]),
    route::<pb::GroupAttributeSet, pb::Attribute>(
        "PUT",
        "/v1/groups/{group}/attributes/{key}",
        "groupAttributeSet",
        "Sets or removes an attribute of a group.",
    )
    .anybody()
    .errors(&[ErrorCode::GroupNotFound, ErrorCode::AttributeChanged]),
    route::<pb::GroupCountersGet, pb::Counters>(
        "GET",
        "/v1/groups/{group}/counters",
        "groupCountersGet",
        "Returns the counters of a group.",
    )
    .anybody()
    .errors(&[ErrorCode::GroupNotFound]),
    route::<pb::GroupCount, pb::Counter>(
        "POST",
        "/v1/groups/{group}/counters/{name}",
        "groupCount",
        "Adds to a counter of a group.",
    )
    .anybody()
    .errors(&[ErrorCode::GroupNotFound, ErrorCode::CounterOverflow, ErrorCode::ActorMissing]),
    route::<pb::CommunityList, pb::Groups>(
        "GET",
        "/v1/communities",
        "communityList",
        "Lists the discoverable communities, or finds them by name.",
    )
    .anybody(),
    route::<pb::ChannelList, pb::Groups>(
        "GET",
        "/v1/groups/{group}/channels",
        "channelList",
        "Lists the channels of a community.",
    )
    .anybody()
    .errors(&[ErrorCode::GroupNotFound]),
    route::<pb::ChannelCreate, pb::Group>(
        "POST",
        "/v1/groups/{group}/channels",
        "channelCreate",
        "Creates a channel in a community.",
    )
    .anybody()
    .errors(&[ErrorCode::GroupNotFound, ErrorCode::GroupExists, ErrorCode::KindForbids]),
];
