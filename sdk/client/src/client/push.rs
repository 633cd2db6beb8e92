//! Where the device is reached while it is not connected.

use reqwest::Method;
use sdk_core::pb::{self, PushKind};

use crate::{Client, Error, server};

/// Where the device is reached while it is not connected (docs/chat/push.md).
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PushTarget {
    /// Firebase Cloud Messaging.
    Fcm {
        /// The registration token.
        token: String,
    },
    /// Apple's push service.
    Apns {
        /// The device token, in hexadecimal.
        token: String,
        /// The PushKit token, for calls.
        voip_token: Option<String>,
        /// The bundle id, if the server serves several apps.
        topic: Option<String>,
        /// Whether the token is of a development build.
        sandbox: bool,
    },
    /// A UnifiedPush distributor.
    UnifiedPush {
        /// The address that it gave.
        endpoint: String,
        /// The app's public key, in base64url.
        p256dh: String,
        /// The app's authentication secret, in base64url.
        auth: String,
    },
    /// The operator's own webhook.
    Webhook {
        /// Who issued the token, such as `huawei`; may be empty.
        vendor: String,
        /// The device token.
        token: String,
    },
}

impl Client {
    /// Registers this device for pushes, instead of its earlier target.
    ///
    /// # Errors
    /// [`Error::Refused`], for example if the server does not have that service, and
    /// [`Error::Unreachable`].
    pub async fn set_push_target(&self, target: PushTarget) -> Result<(), Error> {
        self.change_push_target(Some(target.into())).await
    }

    /// Ends the pushes to this device.
    ///
    /// # Errors
    /// [`Error::Refused`] and [`Error::Unreachable`].
    pub async fn remove_push_target(&self) -> Result<(), Error> {
        self.change_push_target(None).await
    }

    async fn change_push_target(&self, target: Option<pb::PushTargetSpec>) -> Result<(), Error> {
        self.spawn(|handle| async move {
            let path = ["push", "targets", &handle.config.device];
            let server = &handle.tokens.server;
            let request = match target {
                Some(target) => server::with_json(server.rest(Method::PUT, &path).await?, &target)?,
                None => server.rest(Method::DELETE, &path).await?,
            };
            server::check(handle.tokens.send(request).await?).await.map(drop)
        })
        .await
    }
}

impl From<PushTarget> for pb::PushTargetSpec {
    fn from(target: PushTarget) -> Self {
        let of_kind = |kind: PushKind| Self { kind: kind.into(), ..Self::default() };
        match target {
            PushTarget::Fcm { token } => Self { token, ..of_kind(PushKind::Fcm) },
            PushTarget::Apns { token, voip_token, topic, sandbox } => Self {
                token,
                voip_token: voip_token.unwrap_or_default(),
                topic: topic.unwrap_or_default(),
                sandbox,
                ..of_kind(PushKind::Apns)
            },
            PushTarget::UnifiedPush { endpoint, p256dh, auth } => {
                let keys = Some(pb::PushKeys { p256dh, auth });
                Self { endpoint, keys, ..of_kind(PushKind::UnifiedPush) }
            }
            PushTarget::Webhook { vendor, token } => {
                Self { vendor, token, ..of_kind(PushKind::Webhook) }
            }
        }
    }
}
