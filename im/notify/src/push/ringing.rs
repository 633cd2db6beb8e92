//! Rings devices for the calls of conversations. Every node follows the calls, and the holder of
//! the job sends.

use std::sync::Arc;

use cluster_log::Update;
use state_chat::chat_invitations::{
    ChatInvitations,
    calls::{ChatCallEvent, MESSAGE_KIND},
};
use tokio::task::JoinSet;

use crate::push::{
    direct::{Call, DirectPush, Purpose},
    dispatcher::DispatchWorker,
};

/// Most users whose devices are being rung at once. Further ones wait.
const IN_FLIGHT_MAX: usize = 256;

pub(crate) async fn follow(worker: DispatchWorker) {
    let mut updates = worker.service.context.log.subscribe::<ChatInvitations>();
    let mut sending = JoinSet::new();
    loop {
        let update = updates.next().await;
        let Update::Events { events, .. } = update else { continue };
        let Some(dispatcher) = worker.running() else { continue };

        for direct in events.into_iter().flat_map(pushes) {
            while sending.try_join_next().is_some() {}
            if sending.len() >= IN_FLIGHT_MAX {
                sending.join_next().await;
            }
            let dispatcher = Arc::clone(&dispatcher);
            // A call is not retried, and the dispatcher records what the services answered.
            sending.spawn(async move { dispatcher.send_direct(direct).await.is_ok() });
        }
    }
}

fn pushes(event: ChatCallEvent) -> Vec<DirectPush> {
    let ChatCallEvent { call, rung, settled, missed } = event;
    let ring = |is_cancelled| {
        let pushed = Call {
            caller: call.caller.clone(),
            id: call.room.as_str().to_owned(),
            is_video: call.is_video,
            // Push services read this at any preview, and a conversation's id names its users.
            data: MESSAGE_KIND.to_owned(),
            is_cancelled,
        };
        Purpose::ChatCall(pushed, call.conversation.clone())
    };
    let withdrawal = Purpose::CallSettled(call.conversation.clone());

    let mut pushes = Vec::new();
    for (users, purpose) in [(rung, ring(false)), (missed, ring(true)), (settled, withdrawal)] {
        pushes.extend(users.into_iter().map(|user| DirectPush { user, purpose: purpose.clone() }));
    }
    pushes
}
