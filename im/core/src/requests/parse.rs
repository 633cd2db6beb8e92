//! Request parsing for messages and conversations. Accounts and groups have their own modules.

use std::collections::BTreeMap;

use cluster_http::Error;
use proto::{
    im::id::{ConversationId, Sequence},
    store::Direction,
};
use state_chat::model::{
    command::{
        ChatAction, ConversationAction, MessageAction, OptionsChange, Seen, Send, SettingsChange,
    },
    limit::PAGE_MAX,
    message::RemovalReason,
    query::{QueryKind, SyncFrom},
};

use super::{
    ChatRequest, ParseResult, RequestActor, accounts, content, group, known, scheduled, text,
    threads, time,
};
use crate::wire::pb::{self, client_frame::Body};

/// Reads a request that the node answers. Requests about the socket itself, presence, typing and
/// live chats are not for the node: `None`.
///
/// # Errors
/// [`Error::Malformed`] when a field holds what it cannot.
pub fn read(body: Body, actor: &RequestActor<'_>) -> Result<Option<ChatRequest>, Error> {
    let request = match body {
        Body::Connect(_)
        | Body::Batch(_)
        | Body::Ack(_)
        | Body::Renew(_)
        | Body::Ping(_)
        | Body::Typing(_)
        | Body::PresenceSet(_)
        | Body::PresenceSubscribe(_)
        | Body::PresenceUnsubscribe(_)
        | Body::LiveJoin(_)
        | Body::LiveLeave(_)
        | Body::LiveSend(_)
        | Body::LiveGiftsGet(_)
        | Body::LiveEnvelopeClaim(_)
        | Body::LiveLike(_) => return Ok(None),
        Body::Send(_)
        | Body::Pull(_)
        | Body::Edit(_)
        | Body::Withdraw(_)
        | Body::React(_)
        | Body::PinMessage(_)
        | Body::RevisionsGet(_)
        | Body::ReceiptsGet(_)
        | Body::CursorsGet(_)
        | Body::ReactionsGet(_)
        | Body::PinsGet(_)
        | Body::EditsGet(_) => message(body, actor),
        Body::ThreadList(_) | Body::ThreadGet(_) | Body::ThreadFollow(_) => {
            threads::read(body, actor)
        }
        Body::Schedule(_) | Body::ScheduledList(_) | Body::ScheduledCancel(_) => {
            scheduled::read(body, actor)
        }
        Body::DeliveredMany(many) => read_delivered_many(&many),
        Body::Sync(_)
        | Body::Read(_)
        | Body::Delivered(_)
        | Body::HideMessages(_)
        | Body::MentionsGet(_)
        | Body::ConversationList(_)
        | Body::ConversationGet(_)
        | Body::ConversationSet(_)
        | Body::ConversationHide(_)
        | Body::UnreadGet(_)
        | Body::Search(_) => conversation(body, actor),
        Body::FriendRequest(_)
        | Body::FriendAnswer(_)
        | Body::FriendRemove(_)
        | Body::FriendUpdate(_)
        | Body::FriendList(_)
        | Body::FriendRequestList(_)
        | Body::Block(_)
        | Body::BlockList(_)
        | Body::Follow(_)
        | Body::FollowList(_)
        | Body::FriendGroupList(_)
        | Body::FriendGroupSet(_)
        | Body::RelationGet(_) => accounts::relation(body, actor),
        Body::ProfileGet(_)
        | Body::ProfileSet(_)
        | Body::DeviceList(_)
        | Body::DeviceRemove(_)
        | Body::AccountGet(_)
        | Body::ContactRulesSet(_) => accounts::account(body, actor),
        other => group::read(other, actor),
    };
    request.map(Some)
}

fn message(body: Body, actor: &RequestActor<'_>) -> ParseResult {
    Ok(match body {
        Body::Send(send) => {
            let seen = send.seen;
            let send = read_send(send, actor)?;
            let subject = String::from(&send.conversation);
            let mut action = ChatAction::Send(Box::new(send));
            if let Some(seen) = seen {
                action = action.having_seen(Seen::UpTo(Sequence(seen)));
            }
            ChatRequest::change(action).with_subject(subject)
        }
        Body::Pull(pull) => ChatRequest::query(read_pull(&pull)?),
        Body::Edit(edit) => {
            let content = Box::new(content::read_edited(edit.content, edit.clear_attachments)?);
            let options = content::read_options_change(edit.options.unwrap_or_default())?;
            let action = if options == OptionsChange::default() {
                MessageAction::Edit { content }
            } else {
                MessageAction::EditWithOptions { content, options: Box::new(options) }
            };
            on_message(&edit.conversation, edit.seq, action)?
        }
        Body::Withdraw(withdraw) => {
            let how = match known("how", withdraw.how)? {
                pb::GoneHow::Unspecified | pb::GoneHow::Recalled => RemovalReason::Recalled,
                pb::GoneHow::Deleted => RemovalReason::Deleted,
                pb::GoneHow::Expired => {
                    return Err(Error::field(
                        "how",
                        "expiry cannot be requested; messages expire by time only",
                    ));
                }
            };
            let action = MessageAction::Withdraw { how };
            on_message(&withdraw.conversation, withdraw.seq, action)?
        }
        Body::React(react) => {
            let action = MessageAction::React { reaction: react.reaction, on: !react.remove };
            on_message(&react.conversation, react.seq, action)?
        }
        Body::PinMessage(pin) => {
            let action = MessageAction::Pin { on: !pin.unpin };
            on_message(&pin.conversation, pin.seq, action)?
        }
        other => return message_query(other),
    })
}

fn read_pull(pull: &pb::Pull) -> Result<QueryKind, Error> {
    let conversation = text::conversation(&pull.conversation)?;
    let from = Sequence(pull.from);
    let direction = if pull.down { Direction::Down } else { Direction::Up };
    let limit = text::limit(pull.limit);
    Ok(match pull.thread.map(Sequence) {
        None => QueryKind::History { conversation, from, direction, limit },
        Some(root) => QueryKind::Replies { conversation, root, from, direction, limit },
    })
}

fn read_delivered_many(many: &pb::DeliveredMany) -> ParseResult {
    if many.conversations.len() > PAGE_MAX {
        return Err(Error::TooMany { what: "conversations of one request", limit: PAGE_MAX });
    }

    let mut cursors: BTreeMap<ConversationId, Sequence> = BTreeMap::new();
    for delivered in &many.conversations {
        let highest = cursors.entry(text::conversation(&delivered.conversation)?).or_default();
        *highest = Sequence(delivered.seq).max(*highest);
    }
    Ok(ChatRequest::change(ChatAction::DeliveredMany(cursors)))
}

pub(super) fn read_send(send: pb::Send, actor: &RequestActor<'_>) -> Result<Send, Error> {
    let conversation = match send.to {
        Some(pb::send::To::Conversation(id)) => text::conversation(&id)?,
        Some(pb::send::To::User(peer)) => ConversationId::between(actor.user, &text::user(&peer)?)
            .map_err(|_| Error::Malformed("a private conversation has two different users"))?,
        None => return Err(Error::Malformed("neither conversation nor user is given")),
    };
    if send.cmid.is_empty() {
        return Err(Error::Malformed("cmid is missing"));
    }
    Ok(Send {
        conversation,
        key: text::key("cmid", &send.cmid)?,
        content: content::read(send.content)?,
        options: content::read_options(send.options)?,
    })
}

fn on_message(conversation: &str, seq: u64, action: MessageAction) -> ParseResult {
    let conversation = text::conversation(conversation)?;
    Ok(ChatRequest::change(ChatAction::Message { conversation, seq: Sequence(seq), action }))
}

fn message_query(body: Body) -> ParseResult {
    let ask = match body {
        Body::RevisionsGet(get) => QueryKind::Revisions {
            conversation: text::conversation(&get.conversation)?,
            after: get.after,
            limit: text::limit(get.limit),
        },
        Body::ReceiptsGet(get) => {
            QueryKind::Receipts(text::conversation(&get.conversation)?, Sequence(get.seq))
        }
        Body::CursorsGet(get) => {
            let page = text::page(&get.after, get.limit)?;
            QueryKind::Cursors(text::conversation(&get.conversation)?, page)
        }
        Body::ReactionsGet(get) => {
            let page = text::page(&get.after, get.limit)?;
            let conversation = text::conversation(&get.conversation)?;
            QueryKind::Reactions(conversation, Sequence(get.seq), get.reaction, page)
        }
        Body::PinsGet(get) => QueryKind::Pins(text::conversation(&get.conversation)?),
        Body::EditsGet(get) => {
            QueryKind::Edits(text::conversation(&get.conversation)?, Sequence(get.seq))
        }
        _ => return Err(Error::Unsupported("this request")),
    };
    Ok(ChatRequest::query(ask))
}

fn conversation(body: Body, actor: &RequestActor<'_>) -> ParseResult {
    let user = actor.user.clone();
    Ok(match body {
        Body::Sync(sync) => ChatRequest::query(QueryKind::Sync(Box::new(SyncFrom {
            user,
            after: proto::im::id::UserSeq(sync.user_seq),
            heads: text::heads(&sync.heads)?,
            limit: text::limit(sync.limit),
            from_now: sync.from_now,
            peers: sync.peers,
        }))),
        Body::Read(read) => {
            let seq = Sequence(read.seq);
            let action = match read.thread.map(Sequence) {
                None => ConversationAction::Read { seq },
                Some(root) => ConversationAction::ReadThread { root, seq },
            };
            on_conversation(&read.conversation, action)?
        }
        Body::Delivered(delivered) => {
            let action = ConversationAction::Delivered { seq: Sequence(delivered.seq) };
            on_conversation(&delivered.conversation, action)?
        }
        Body::HideMessages(hide) => {
            let seqs = text::sequences(&hide.seqs);
            on_conversation(&hide.conversation, ConversationAction::HideMessages { seqs })?
        }
        Body::MentionsGet(get) => {
            ChatRequest::query(QueryKind::Mentions(user, text::conversation(&get.conversation)?))
        }
        Body::ConversationList(list) => {
            ChatRequest::query(QueryKind::Conversations(user, text::page(&list.after, list.limit)?))
        }
        Body::ConversationGet(get) => ChatRequest::query(QueryKind::Conversation(
            user,
            text::conversation(&get.conversation)?,
        )),
        Body::ConversationSet(set) => {
            let until = set.muted_until.map(|until| time::timestamp("mutedUntil", until));
            let change = SettingsChange {
                pinned: set.pinned,
                muted_until: until.transpose()?,
                marks: set.marks,
                draft: set.draft,
                folders: set
                    .folders
                    .map(|folders| folders.names.into_iter().map(text::label).collect()),
            };
            on_conversation(&set.conversation, ConversationAction::Update(Box::new(change)))?
        }
        Body::ConversationHide(hide) => {
            let action = if hide.clear && hide.keep_listed {
                ConversationAction::Clear
            } else {
                ConversationAction::Hide { clear: hide.clear }
            };
            on_conversation(&hide.conversation, action)?
        }
        Body::UnreadGet(_) => ChatRequest::query(QueryKind::Unread(user)),
        Body::Search(search) => {
            ChatRequest::query(QueryKind::Search(Box::new(text::search(user, search)?)))
        }
        _ => return Err(Error::Unsupported("this request")),
    })
}

fn on_conversation(conversation: &str, action: ConversationAction) -> ParseResult {
    let conversation = text::conversation(conversation)?;
    Ok(ChatRequest::change(ChatAction::Conversation { conversation, action }))
}
