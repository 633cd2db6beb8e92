//! RTMP pushes of one egress while it is assigned to this node. They outlive worker restarts.

use std::{io, net::SocketAddr, sync::Arc};

use futures_util::future::BoxFuture;
use live_core::rtmp;
use live_origin::rtmp::{Push, PushGuard, PushState as Doing, Pusher};
use platform_auth::{Keys, Reloadable, stream_keys};
use platform_outbound::ResolveError;
use platform_runtime::spawn;
use proto::{
    egress::{Egress, PushState, Target},
    id::StreamName,
};
use tokio::sync::Notify;

/// Keeps pushes and the webhooks of egresses away from private addresses. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(crate) struct TargetGuard {
    /// Whether targets may be on this machine or in private networks.
    pub(crate) allows_private: Reloadable<bool>,
    /// Whether no push may leave this node, as in the trial of a restore.
    is_closed: bool,
}

impl TargetGuard {
    pub(crate) fn new(allows_private: bool, allows_pushes: bool) -> Self {
        Self { allows_private: Reloadable::new(allows_private), is_closed: !allows_pushes }
    }

    /// Whether a target is known to be refused. A name that does not resolve now may do so later.
    pub(crate) async fn refuses(&self, url: &str) -> bool {
        let Some(host) = host_of(url).filter(|_| !*self.allows_private.get()) else { return false };
        let found = platform_outbound::resolve(&host, 0, |_| false).await;
        matches!(found, Err(ResolveError::Private(_)))
    }
}

/// The host of a push target or a webhook.
fn host_of(url: &str) -> Option<String> {
    if let Ok(target) = url.parse::<rtmp::Target>() {
        return Some(target.host);
    }
    let url = reqwest::Url::parse(url).ok().filter(|url| url.scheme().starts_with("http"))?;
    Some(url.host_str()?.trim_matches(['[', ']']).to_owned())
}

impl PushGuard for TargetGuard {
    fn addresses<'a>(
        &'a self,
        host: &'a str,
        port: u16,
    ) -> BoxFuture<'a, io::Result<Vec<SocketAddr>>> {
        let allows_private = *self.allows_private.get();
        Box::pin(async move {
            if self.is_closed {
                let message = "egress.push_to_targets is false on this node";
                return Err(io::Error::new(io::ErrorKind::PermissionDenied, message));
            }
            platform_outbound::resolve(host, port, |_| allows_private).await.map_err(|error| {
                match error {
                    ResolveError::Private(_) => {
                        let message = format!("{error}; egress.private_networks allows it");
                        io::Error::new(io::ErrorKind::PermissionDenied, message)
                    }
                    ResolveError::Unknown(_) => io::Error::other(error),
                }
            })
        })
    }

    fn refuses_all(&self) -> bool {
        self.is_closed
    }
}

/// Where an egress is pushed to.
pub(super) struct Pushes {
    pusher: Pusher,
    /// They open sealed targets.
    keys: Keys,
    /// The version of the spec they follow.
    version: u32,
    /// In the order of the spec's targets; without a push where there cannot be one.
    all: Vec<(Target, Option<Push>)>,
    news: Arc<Notify>,
}

impl Pushes {
    pub(super) fn new(pusher: Pusher, keys: Keys) -> Self {
        Self { pusher, keys, version: 0, all: Vec::new(), news: Arc::default() }
    }

    /// Follows an egress that is published as `source`: a push whose target stays goes on. Whether
    /// it is another version.
    pub(super) fn follow(&mut self, egress: &Egress, source: &StreamName) -> bool {
        if self.version == egress.version {
            return false;
        }
        self.version = egress.version;
        let mut before = std::mem::take(&mut self.all);
        for target in &egress.spec.targets {
            let same = before.iter().position(|(other, _)| other == target);
            let push = match same {
                Some(index) => before.swap_remove(index).1,
                None => self.begin(egress, source, target),
            };
            self.all.push((target.clone(), push));
        }
        true
    }

    fn begin(&self, egress: &Egress, source: &StreamName, target: &Target) -> Option<Push> {
        let Some(Target { url }) = stream_keys::open_target(&self.keys, target) else {
            tracing::warn!(egress = %egress.id, ?target, "no API key of this node opens a push target");
            return None;
        };
        let push = self.pusher.push(source, &url);
        let push = push.inspect_err(|error| {
            tracing::warn!(egress = %egress.id, ?target, %error, "invalid push target");
        });
        let push = push.ok()?;
        let (mut states, news) = (push.states(), Arc::clone(&self.news));
        spawn::task(async move {
            while states.changed().await.is_ok() {
                news.notify_one();
            }
        });
        Some(push)
    }

    /// Waits until a push changes state. Cancel safe.
    pub(super) async fn changed(&self) {
        self.news.notified().await;
    }

    /// How they do, and by which version of the spec.
    pub(super) fn states(&self) -> (u32, Vec<PushState>) {
        let state = |push: &Push| match push.state() {
            Doing::Idle | Doing::Connecting => PushState::Connecting,
            // The stream's fault says what is wrong with its picture.
            Doing::Live | Doing::NoPicture { .. } => PushState::Live,
            Doing::Recovering { .. } => PushState::Broken,
            Doing::Failed { .. } => PushState::TimedOut,
        };
        let states =
            self.all.iter().map(|(_, push)| push.as_ref().map_or(PushState::Broken, state));
        (self.version, states.collect())
    }
}
