//! The routes of messages, threads and scheduled messages.

use im_core::wire::pb;
use proto::error::ErrorCode;

use super::{Route, route};

pub(super) const ROUTES: &[Route] = &[
    route::<pb::Search, pb::Found>(
        "GET",
        "/v1/search",
        "search",
        "Finds messages in the user's conversations by words. A page may be empty although more \
         follows, so follow `next` until it is missing.",
    )
    .errors(&[ErrorCode::FieldLength]),
    route::<pb::Send, pb::Sent>(
        "POST",
        "/v1/messages",
        "send",
        "Sends a message. Repeated with the same cmid, it is stored once.",
    )
    .errors(&[
        ErrorCode::AccountNotFound,
        ErrorCode::NotMember,
        ErrorCode::Blocked,
        ErrorCode::ContactRefused,
        ErrorCode::Muted,
        ErrorCode::ContentInvalid,
    ]),
    route::<pb::Pull, pb::Messages>(
        "GET",
        "/v1/conversations/{conversation}/messages",
        "pull",
        "Returns messages of a conversation.",
    )
    .anybody()
    .errors(&[ErrorCode::ConversationNotFound]),
    route::<pb::Send, pb::Sent>(
        "POST",
        "/v1/conversations/{conversation}/messages",
        "send",
        "Sends a message. Repeated with the same cmid, it is stored once.",
    )
    .errors(&[
        ErrorCode::AccountNotFound,
        ErrorCode::NotMember,
        ErrorCode::Blocked,
        ErrorCode::ContactRefused,
        ErrorCode::Muted,
        ErrorCode::SlowMode,
        ErrorCode::ContentInvalid,
    ]),
    route::<pb::HideMessages, pb::Done>(
        "POST",
        "/v1/conversations/{conversation}/messages/hide",
        "hideMessages",
        "Deletes up to 100 messages for the user alone.",
    )
    .errors(&[ErrorCode::ConversationNotFound, ErrorCode::MessageNotFound]),
    route::<pb::Edit, pb::Revised>(
        "PUT",
        "/v1/conversations/{conversation}/messages/{seq}",
        "edit",
        "Replaces the content of the user's own message.",
    )
    .anybody()
    .errors(&[
        ErrorCode::ConversationNotFound,
        ErrorCode::MessageNotFound,
        ErrorCode::ChatNotPermitted,
        ErrorCode::TooLate,
    ]),
    route::<pb::Withdraw, pb::Revised>(
        "POST",
        "/v1/conversations/{conversation}/messages/{seq}/withdraw",
        "withdraw",
        "Recalls or deletes a message for everybody.",
    )
    .anybody()
    .errors(&[
        ErrorCode::ConversationNotFound,
        ErrorCode::MessageNotFound,
        ErrorCode::ChatNotPermitted,
        ErrorCode::TooLate,
    ]),
    route::<pb::ReactionsGet, pb::Users>(
        "GET",
        "/v1/conversations/{conversation}/messages/{seq}/reactions",
        "reactionsGet",
        "Lists who gave a reaction to a message.",
    )
    .anybody()
    .errors(&[ErrorCode::ConversationNotFound, ErrorCode::MessageNotFound]),
    route::<pb::React, pb::Revised>(
        "POST",
        "/v1/conversations/{conversation}/messages/{seq}/reactions",
        "react",
        "Adds a reaction to a message, or removes it.",
    )
    .errors(&[
        ErrorCode::ConversationNotFound,
        ErrorCode::MessageNotFound,
        ErrorCode::FieldLength,
    ]),
    route::<pb::PinMessage, pb::Revised>(
        "PUT",
        "/v1/conversations/{conversation}/messages/{seq}/pin",
        "pinMessage",
        "Pins a message.",
    )
    .anybody()
    .errors(&[
        ErrorCode::ConversationNotFound,
        ErrorCode::MessageNotFound,
        ErrorCode::ChatNotPermitted,
    ]),
    route::<pb::PinMessage, pb::Revised>(
        "DELETE",
        "/v1/conversations/{conversation}/messages/{seq}/pin",
        "pinMessage",
        "Unpins a message.",
    )
    .fixed("unpin")
    .anybody()
    .errors(&[
        ErrorCode::ConversationNotFound,
        ErrorCode::MessageNotFound,
        ErrorCode::ChatNotPermitted,
    ]),
    route::<pb::ReceiptsGet, pb::Receipts>(
        "GET",
        "/v1/conversations/{conversation}/messages/{seq}/receipts",
        "receiptsGet",
        "Returns the read receipts of a message.",
    )
    .anybody()
    .errors(&[
        ErrorCode::ConversationNotFound,
        ErrorCode::MessageNotFound,
        ErrorCode::GroupTooLarge,
    ]),
    route::<pb::EditsGet, pb::Edits>(
        "GET",
        "/v1/conversations/{conversation}/messages/{seq}/edits",
        "editsGet",
        "Lists the earlier versions of a message.",
    )
    .anybody()
    .errors(&[ErrorCode::ConversationNotFound, ErrorCode::MessageNotFound]),
    // Threads.
    route::<pb::ThreadList, pb::Threads>(
        "GET",
        "/v1/threads",
        "threadList",
        "Lists the threads of a conversation, or those that the user follows.",
    ),
    route::<pb::ThreadGet, pb::Thread>(
        "GET",
        "/v1/conversations/{conversation}/threads/{root}",
        "threadGet",
        "Returns a thread with the user's cursor and unread count.",
    )
    .errors(&[ErrorCode::ConversationNotFound]),
    route::<pb::ThreadFollow, pb::Done>(
        "PUT",
        "/v1/conversations/{conversation}/threads/{root}/follow",
        "threadFollow",
        "Follows a thread.",
    )
    .errors(&[ErrorCode::ConversationNotFound]),
    route::<pb::ThreadFollow, pb::Done>(
        "DELETE",
        "/v1/conversations/{conversation}/threads/{root}/follow",
        "threadFollow",
        "Stops following a thread.",
    )
    .fixed("unfollow")
    .errors(&[ErrorCode::ConversationNotFound]),
    // Scheduled messages.
    route::<pb::ScheduledList, pb::ScheduledMessages>(
        "GET",
        "/v1/scheduled",
        "scheduledList",
        "Lists the user's scheduled messages.",
    ),
    route::<pb::Schedule, pb::Done>(
        "POST",
        "/v1/scheduled",
        "schedule",
        "Has a message sent later, or replaces the one with its cmid.",
    )
    .errors(&[ErrorCode::ConversationNotFound, ErrorCode::AlreadySent]),
    route::<pb::ScheduledCancel, pb::Done>(
        "POST",
        "/v1/scheduled/cancel",
        "scheduledCancel",
        "Removes a scheduled message that has not been sent.",
    )
    .errors(&[ErrorCode::AlreadySent]),
];
