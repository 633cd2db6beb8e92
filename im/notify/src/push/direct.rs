//! Pushes that somebody asks for: calls and tests.

use std::fmt::Display;

use platform_auth::secret::Secret;
use proto::{
    im::{ConversationId, DeviceId, UserId},
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_chat::{ChatRows, push, push::Target};

use crate::{
    providers::{Action, Alert, Event},
    push::{
        compose::{ComposedPush, Composer},
        config::Policy,
        is_quiet,
    },
};

/// A request for pushes to a user's devices.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct DirectPush {
    pub(crate) user: UserId,
    pub(crate) purpose: Purpose,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Purpose {
    Call(Call),
    /// To one device, or to all.
    Test {
        device: Option<DeviceId>,
        text: String,
    },
    /// The call of a conversation.
    ChatCall(Call, ConversationId),
    /// The user has answered or declined a conversation's call, so the other devices stop ringing.
    CallSettled(ConversationId),
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Call {
    pub(crate) caller: UserId,
    pub(crate) id: String,
    pub(crate) is_video: bool,
    pub(crate) data: String,
    pub(crate) is_cancelled: bool,
}

impl DirectPush {
    /// Its name for operators.
    pub(crate) const fn name(&self) -> &'static str {
        match &self.purpose {
            Purpose::Call(call) | Purpose::ChatCall(call, _) if call.is_cancelled => "missed_call",
            Purpose::Call(_) | Purpose::ChatCall(..) => "call",
            Purpose::Test { .. } => "test",
            Purpose::CallSettled(_) => "call_settled",
        }
    }

    /// The pushes that the user's settings allow.
    pub(crate) fn compose(
        &self,
        rows: &dyn View,
        now: LogTime,
        policy: Policy,
        secret: &Secret,
    ) -> Vec<ComposedPush> {
        let compose = |Target { id, .. }: &Target| {
            let composer = Composer { rows, now, policy, secret, id };
            match &self.purpose {
                Purpose::Call(call) => {
                    let private = ConversationId::between(&id.user, &call.caller).ok();
                    call.compose(&composer, private.as_ref(), &call_topic(&call.caller))
                }
                Purpose::ChatCall(call, conversation) => {
                    call.compose(&composer, Some(conversation), &call_topic(conversation))
                }
                Purpose::CallSettled(conversation) => {
                    let push = composer.compose(Action::Withdraw, &call_topic(conversation), now.0);
                    push.filter(|push| push.target.kind().supports(&Action::Withdraw))
                }
                Purpose::Test { device: Some(device), .. } if *device != id.device => None,
                Purpose::Test { text, .. } => {
                    let alert =
                        Alert { event: Event::Test, text: text.clone(), ..Alert::default() };
                    composer.compose(Action::Alert(alert), "test", now.0)
                }
            }
        };
        push::targets(rows, &self.user).iter().filter_map(compose).collect()
    }
}

impl Call {
    /// A call rings in a muted conversation too. In quiet hours only a friend's may.
    fn compose(
        &self,
        composer: &Composer<'_>,
        conversation: Option<&ConversationId>,
        topic: &str,
    ) -> Option<ComposedPush> {
        let Composer { rows, now, id, .. } = *composer;
        let settings = push::settings(rows, &id.user);
        let is_friend = || ChatRows(rows).friend(&id.user, &self.caller).is_some();
        let is_welcome = !is_quiet(&settings, now) || (settings.calls_when_quiet && is_friend());
        // Quiet hours may begin while it rings, and the missed call is silent.
        if !settings.enabled || !(is_welcome || self.is_cancelled) {
            return None;
        }

        let call = crate::providers::Call {
            id: self.id.clone(),
            video: self.is_video,
            data: self.data.clone(),
        };
        let alert =
            |event| Alert { call: Some(call), ..composer.alert(event, &self.caller, conversation) };
        let action = if self.is_cancelled {
            Action::Replace(alert(Event::MissedCall))
        } else {
            Action::Ring(alert(Event::Call))
        };
        composer.compose(action, topic, now.0)
    }
}

/// What the calls of one caller or conversation share, so that each notification replaces the last.
fn call_topic(source: &impl Display) -> String {
    format!("call:{source}")
}
