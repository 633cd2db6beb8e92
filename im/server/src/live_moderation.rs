//! Who is a host in a live chat, and which chats are in slow mode.

use std::{collections::BTreeMap, convert::Infallible, time::Duration};

use im_core::live_chat::HostProof;
use platform_log::Update;
use proto::{id::RoomName, im::LiveChatId};
use state_streams::chat_moderation::{self, ChatModeration, SlowMode};
use tokio::time::sleep;

use crate::chat::Chat;

/// A node that is too busy to read rows tries again after this.
const READ_AGAIN_AFTER: Duration = Duration::from_millis(200);

impl Chat {
    /// Whether a session is a host of a live chat at this moment.
    pub(crate) fn is_live_host(&self, session: u128, room: &LiveChatId) -> bool {
        let proof = self.live(|live| live.member(session, room)?.host_proof.clone());
        proof.is_some_and(|HostProof(token)| {
            let caller = self.shared.authenticator.verify(&token);
            caller.is_ok_and(|caller| caller.require_host(&RoomName::from(room.as_str())).is_ok())
        })
    }

    /// Keeps the slow modes of this node's live chats as the log has them.
    pub(crate) async fn follow_slow_modes(&self) -> Infallible {
        let mut updates = self.shared.log.subscribe::<ChatModeration>();
        self.load_slow_modes().await;
        loop {
            match updates.next().await {
                Update::Events { events, .. } => {
                    for SlowMode { room, seconds } in events {
                        self.live(|live| live.set_slow_mode(&room, seconds));
                    }
                }
                Update::Gap => self.load_slow_modes().await,
                Update::Done(never, _) => match never {},
            }
        }
    }

    async fn load_slow_modes(&self) {
        loop {
            if let Ok(modes) = self.shared.log.read(chat_moderation::slow_modes).await {
                let all: BTreeMap<LiveChatId, u32> =
                    modes.into_iter().map(|mode| (mode.room, mode.seconds)).collect();
                return self.live(|live| live.set_slow_modes(&all));
            }
            sleep(READ_AGAIN_AFTER).await;
        }
    }
}
