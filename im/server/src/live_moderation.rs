//! Who is a host in a live chat, which chats are in slow mode, and what they have pinned.

use std::{collections::BTreeMap, convert::Infallible, time::Duration};

use cluster_log::Update;
use im_core::{
    live_chat::{HostProof, LiveChats},
    wire::pb,
};
use prost::Message as _;
use proto::{id::RoomName, im::LiveChatId};
use state_chat::{
    chat_moderation,
    chat_moderation::{ChatModeration, ChatModerationEvent, Pin},
};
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

    /// Keeps the slow modes and pins of this node's live chats as the log has them.
    pub(crate) async fn follow_live_moderation(&self) -> Infallible {
        let mut updates = self.shared.log.subscribe::<ChatModeration>();
        self.load_live_moderation().await;
        loop {
            match updates.next().await {
                Update::Events { events, .. } => {
                    for event in events {
                        self.live(|live| follow(live, event));
                    }
                }
                Update::Gap => self.load_live_moderation().await,
                Update::Done(never, _) => match never {},
            }
        }
    }

    async fn load_live_moderation(&self) {
        loop {
            let log = &self.shared.log;
            let read =
                log.read(|rows| (chat_moderation::slow_modes(rows), chat_moderation::pins(rows)));
            if let Ok((modes, pins)) = read.await {
                let modes: BTreeMap<LiveChatId, u32> =
                    modes.into_iter().map(|mode| (mode.room, mode.seconds)).collect();
                let pins = pins.iter().filter_map(|pin| Some((pin.room.clone(), message_of(pin)?)));
                return self.live(|live| {
                    live.set_slow_modes(&modes);
                    live.set_pins(pins.collect());
                });
            }
            sleep(READ_AGAIN_AFTER).await;
        }
    }
}

fn follow(live: &mut LiveChats, event: ChatModerationEvent) {
    match event {
        ChatModerationEvent::SlowMode(mode) => live.set_slow_mode(&mode.room, mode.seconds),
        ChatModerationEvent::Pinned(pin) => live.set_pin(&pin.room, message_of(&pin)),
        ChatModerationEvent::Unpinned(room) => live.set_pin(&room, None),
    }
}

fn message_of(pin: &Pin) -> Option<pb::LiveMessage> {
    pb::LiveMessage::decode(pin.message.as_slice()).ok()
}
