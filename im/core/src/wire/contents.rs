//! The contents in a frame, and what clients see of them that know no attachments.

use proto_chat::{self as pb, attachment, change::Value, content::Kind, server_frame::Body};

/// Calls `visit` for the content of each stored message in a response or a push.
pub(crate) fn visit_contents(body: &mut Body, visit: &mut dyn FnMut(&mut pb::Content)) {
    let mut of_message =
        |message: &mut pb::Message| message.content.iter_mut().for_each(&mut *visit);
    match body {
        Body::Message(push) | Body::MessageChanged(push) => {
            push.message.iter_mut().for_each(of_message);
        }
        Body::Messages(pb::Messages { messages, .. })
        | Body::Revisions(pb::Revisions { messages, .. }) => {
            messages.iter_mut().for_each(of_message);
        }
        Body::Found(found) => {
            found.messages.iter_mut().flat_map(|found| &mut found.message).for_each(of_message);
        }
        Body::Conversation(conversation) => conversation.last.iter_mut().for_each(of_message),
        Body::Conversations(page) => {
            page.conversations.iter_mut().flat_map(|one| &mut one.last).for_each(of_message);
        }
        Body::Synced(synced) => {
            synced.conversations.iter_mut().flat_map(|one| &mut one.last).for_each(&mut of_message);
            for value in synced.changes.iter_mut().flat_map(|change| &mut change.value) {
                if let Value::Conversation(pb::Conversation { last: Some(message), .. })
                | Value::Thread(pb::Thread { message: Some(message), .. }) = value
                {
                    of_message(message);
                }
            }
        }
        Body::Thread(thread) => thread.message.iter_mut().for_each(of_message),
        Body::Threads(page) => {
            page.threads.iter_mut().flat_map(|thread| &mut thread.message).for_each(of_message);
        }
        Body::Edits(edits) => {
            edits.edits.iter_mut().flat_map(|edit| &mut edit.content).for_each(visit);
        }
        Body::ScheduledMessages(scheduled) => {
            scheduled.messages.iter_mut().flat_map(|one| &mut one.content).for_each(visit);
        }
        _ => {}
    }
}

/// Whether any text in the frame has attachments.
pub(super) fn has_attachments(body: &mut Body) -> bool {
    let mut is_found = false;
    visit_contents(body, &mut |content| {
        is_found |= matches!(&content.kind, Some(Kind::Text(text)) if !text.attachments.is_empty());
    });
    is_found
}

/// Adds a line with the name of each attachment to its text. A client without `showsAttachments`
/// shows only the text, which would be empty, or give no sign of the files.
pub(crate) fn name_attachments(body: &mut Body) {
    visit_contents(body, &mut |content| {
        let Some(Kind::Text(pb::Text { text, attachments })) = &mut content.kind else { return };
        for kind in attachments.iter().flat_map(|attachment| &attachment.kind) {
            let (attachment::Kind::Image(pb::Image { file, .. })
            | attachment::Kind::Video(pb::Video { file, .. })
            | attachment::Kind::File(pb::FileContent { file })) = kind;

            if !text.is_empty() {
                text.push('\n');
            }
            text.push_str("\u{1f4ce} ");
            text.extend(file.iter().map(|file| file.name.as_str()));
        }
    });
}
