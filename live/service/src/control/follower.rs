//! Applies the log's bans and disconnections to this node's publishers and viewers.

use std::time::Duration;

use cluster_log::{LogClient, Update};
use live_origin::{
    StreamRegistry,
    registry::{Banned, Eviction, ViewerId},
};
use platform_runtime::spawn;
use proto::time::LogTime;
use state_streams::stream_bans::{self, StreamBanEvent, StreamBans, Target, Viewer};
use tokio::time::sleep;

/// A node that catches up skips older disconnections: they meant connections that have gone.
const DISCONNECTION_AGE_MAX: Duration = Duration::from_secs(30);
/// The pause after the rows could not be read.
const RETRY_AFTER: Duration = Duration::from_millis(250);

/// Loads the bans, and follows the log from then on. The registry admits nobody until the node has
/// also set its back end.
pub(crate) async fn start(log: &LogClient, registry: &StreamRegistry) {
    registry.hold_admission();
    let mut updates = log.subscribe::<StreamBans>();
    let follower = Follower { log: log.clone(), registry: registry.clone() };
    follower.load().await;

    spawn::task(async move {
        loop {
            match updates.next().await {
                Update::Events { events, .. } => {
                    events.into_iter().for_each(|it| follower.apply(it));
                }
                Update::Gap => follower.load().await,
                Update::Done(never, _) => match never {},
            }
        }
    });
}

struct Follower {
    log: LogClient,
    registry: StreamRegistry,
}

impl Follower {
    async fn load(&self) {
        loop {
            if let Ok(targets) = self.log.read(stream_bans::targets).await {
                let bans: Vec<_> = targets.into_iter().filter_map(banned).collect();
                return self.registry.set_bans(&bans);
            }
            sleep(RETRY_AFTER).await;
        }
    }

    fn apply(&self, event: StreamBanEvent) {
        let registry = &self.registry;
        match event {
            StreamBanEvent::Banned(target) => banned(target).iter().for_each(|it| registry.ban(it)),
            StreamBanEvent::Lifted(target) => {
                banned(target).iter().for_each(|it| registry.lift_ban(it));
            }
            StreamBanEvent::Disconnected(_, at) | StreamBanEvent::AudienceDisconnected(_, at)
                if self.is_stale(at) => {}
            StreamBanEvent::AudienceDisconnected(stream, _) => {
                registry.disconnect_viewers(&stream, None);
            }
            StreamBanEvent::Disconnected(target, _) => match banned(target) {
                Some(Banned { stream, viewer: None }) => {
                    registry.evict(&stream, Eviction::Disconnected);
                }
                Some(Banned { stream, viewer }) => {
                    registry.disconnect_viewers(&stream, viewer.as_ref());
                }
                None => {}
            },
        }
    }

    fn is_stale(&self, at: LogTime) -> bool {
        self.log.log_time().since(at) > DISCONNECTION_AGE_MAX
    }
}

/// A target as the registry knows it. `None`: its address is none.
fn banned(Target { stream, viewer }: Target) -> Option<Banned> {
    let viewer = match viewer {
        None => None,
        Some(Viewer::Label(label)) => Some(ViewerId::Label(label)),
        Some(Viewer::Address(address)) => Some(ViewerId::Address(address.parse().ok()?)),
    };
    Some(Banned { stream, viewer })
}
