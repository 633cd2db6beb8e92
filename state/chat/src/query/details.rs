//! What a response adds to a stored message: its thread, and the viewer's own reactions. The
//! reactions and replies of users whom the viewer has blocked are taken off.

use proto::{
    im::{ConversationId, UserId},
    store::View,
};
use proto_chat as pb;

use crate::{blocking::ContributionFilter, key, model::Message, to_wire, tx};

/// A stored message in wire form, with its details.
pub(super) fn shown(
    view: &dyn View,
    viewer: Option<&UserId>,
    conversation: &ConversationId,
    mut message: Message,
) -> pb::Message {
    add(view, viewer, conversation, &mut message);
    to_wire::message(&message)
}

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
    let has_contributions = message.thread.is_some() || !message.reactions.is_empty();
    if has_contributions && let Some(filter) = ContributionFilter::new(view, viewer, conversation) {
        filter.remove_reactions(message);
        message.thread = message.thread.take().and_then(|whole| filter.summary(seq, whole));
    }
    if let Some(viewer) = viewer {
        let given = message.reactions.keys().filter(|reaction| {
            view.get(key::reaction(conversation, seq, reaction, viewer).bytes()).is_some()
        });
        message.own_reactions = given.cloned().collect();
    }
}
