//! The routes of conversations.

use im_core::wire::pb;
use proto::error::ErrorCode;

use super::{Route, route};

pub(super) const ROUTES: &[Route] = &[
    route::<pb::ConversationList, pb::Conversations>(
        "GET",
        "/v1/conversations",
        "conversationList",
        "Lists the user's conversations.",
    ),
    route::<pb::ConversationGet, pb::Conversation>(
        "GET",
        "/v1/conversations/{conversation}",
        "conversationGet",
        "Returns one of the user's conversations.",
    )
    .errors(&[ErrorCode::ConversationNotFound]),
    route::<pb::ConversationSet, pb::Done>(
        "PATCH",
        "/v1/conversations/{conversation}",
        "conversationSet",
        "Updates the user's settings for a conversation.",
    )
    .errors(&[ErrorCode::ConversationNotFound]),
    route::<pb::ConversationHide, pb::Done>(
        "POST",
        "/v1/conversations/{conversation}/hide",
        "conversationHide",
        "Hides a conversation or clears its history, for the user alone.",
    )
    .errors(&[ErrorCode::ConversationNotFound]),
    route::<pb::Read, pb::Done>(
        "PUT",
        "/v1/conversations/{conversation}/read",
        "read",
        "Marks a conversation as read up to a message.",
    )
    .errors(&[ErrorCode::ConversationNotFound, ErrorCode::MessageNotFound]),
    route::<pb::Delivered, pb::Done>(
        "PUT",
        "/v1/conversations/{conversation}/delivered",
        "delivered",
        "Notes up to which message a device has received a conversation.",
    )
    .errors(&[ErrorCode::ConversationNotFound, ErrorCode::MessageNotFound]),
    route::<pb::CursorsGet, pb::Cursors>(
        "GET",
        "/v1/conversations/{conversation}/cursors",
        "cursorsGet",
        "Lists how far the members of a conversation have read.",
    )
    .anybody()
    .errors(&[ErrorCode::ConversationNotFound]),
    route::<pb::PinsGet, pb::Sequences>(
        "GET",
        "/v1/conversations/{conversation}/pins",
        "pinsGet",
        "Lists the pinned messages of a conversation.",
    )
    .anybody()
    .errors(&[ErrorCode::ConversationNotFound]),
    route::<pb::MentionsGet, pb::Sequences>(
        "GET",
        "/v1/conversations/{conversation}/mentions",
        "mentionsGet",
        "Lists the messages that mention the user.",
    )
    .errors(&[ErrorCode::ConversationNotFound]),
    route::<pb::RevisionsGet, pb::Revisions>(
        "GET",
        "/v1/conversations/{conversation}/revisions",
        "revisionsGet",
        "Lists the messages that changed after a revision.",
    )
    .anybody()
    .errors(&[ErrorCode::ConversationNotFound]),
    route::<pb::DeliveredMany, pb::Done>(
        "PUT",
        "/v1/delivered",
        "deliveredMany",
        "Notes how far a device has received up to 100 conversations.",
    ),
    route::<pb::UnreadGet, pb::Unread>(
        "GET",
        "/v1/unread",
        "unreadGet",
        "Returns the user's unread counts.",
    ),
];
