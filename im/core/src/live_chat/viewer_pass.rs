//! A viewer's part of a live chat: what was written on air, under the name that the viewer knows.

use platform_auth::viewing::Viewing;
use proto::{
    id::{EgressId, Identity},
    im::live_chat::LiveChatId,
};

use crate::wire::pb;

/// The terms on which a stream's viewer is in a live chat.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ViewerPass {
    /// Whom it names, which an account that presents it does not show.
    pub identity: Option<Identity>,
    /// Its right to play the stream. Passes of releases before 0.4.0 do not say.
    pub viewing: Option<Viewing>,
    /// The broadcast that it ends with, if the chat is a call's.
    pub broadcast: Option<EgressId>,
    /// It gets no message up to this time, in milliseconds since 1970, when the call went on air.
    pub on_air_at: Option<u64>,
    /// What the chat is called in its frames, if the real name would reveal a hidden stream.
    pub alias: Option<LiveChatId>,
}

impl ViewerPass {
    /// Whether its viewer gets a batch as everybody does.
    pub(super) fn shows_unchanged(&self, oldest_message_at: u64) -> bool {
        self.alias.is_none() && self.shows(oldest_message_at)
    }

    /// A batch as its viewer gets it.
    pub(super) fn view_of(&self, mut batch: pb::LiveBatch) -> pb::LiveBatch {
        batch.messages.retain(|message| self.shows(message.at));
        batch.unpinned |= batch.pinned.take_if(|message| !self.shows(message.at)).is_some();
        if let Some(gifts) = &mut batch.gifts {
            self.hide_earlier_envelopes(gifts);
        }
        if let Some(alias) = &self.alias {
            batch.room = alias.to_string();
        }
        batch
    }

    /// Removes the envelopes from before the call went on air.
    pub fn hide_earlier_envelopes(&self, gifts: &mut pb::LiveGifts) {
        gifts.envelopes.retain(|envelope| self.shows(envelope.created_at));
    }

    /// Whether its viewer gets a message or an envelope of this time.
    #[must_use]
    pub fn shows(&self, message_at: u64) -> bool {
        self.on_air_at.is_none_or(|on_air_at| message_at > on_air_at)
    }
}
