//! What a response adds to a stored message: its thread, and the viewer's own reactions.

use proto::{
    im::{ConversationId, Message, UserId},
    store::View,
};

use crate::{key, tx};

/// Fills in the fields of a message that its row does not hold.
pub(crate) fn add(
    view: &dyn View,
    viewer: Option<&UserId>,
    conversation: &ConversationId,
    message: &mut Message,
) {
    // Both a reply and a reaction revise it, and most messages were never revised.
    if message.revision == 0 {
        return;
    }

    let seq = message.seq;
    message.thread =
        tx::read(view, &key::thread(conversation, seq)).and_then(|thread| thread.summary);
    if let Some(viewer) = viewer {
        let given = message.reactions.keys().filter(|reaction| {
            view.get(key::reaction(conversation, seq, reaction, viewer).bytes()).is_some()
        });
        message.own_reactions = given.cloned().collect();
    }
}
