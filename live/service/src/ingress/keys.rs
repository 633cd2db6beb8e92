//! The keys of ingresses, which let encoders into this node's registry.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use cluster_log::LogClient;
use futures_util::future::BoxFuture;
use live_origin::{StreamRegistry, registry::KeySource};
use platform_auth::stream_keys;
use proto::id::StreamName;
use tokio::{sync::watch, time::timeout};

use super::targets::{self, IngressTarget, IngressTargets};

/// How long a key may take from the replicated state to the registry.
const SET_WITHIN: Duration = Duration::from_secs(1);

/// Streams by the digests of their keys.
type Digests = BTreeMap<String, StreamName>;

/// Keeps the registry's keys equal to those of the replicated state.
pub(super) struct IngressKeys {
    log: LogClient,
    in_registry: watch::Sender<Digests>,
}

impl IngressKeys {
    /// Has the registry ask about the keys that it does not know.
    pub(super) fn start(log: &LogClient, registry: &StreamRegistry) -> Arc<Self> {
        let keys = Arc::new(Self { log: log.clone(), in_registry: watch::Sender::default() });
        registry.set_key_source(Arc::<Self>::clone(&keys));
        keys
    }

    /// Gives the registry the keys of these targets.
    pub(super) fn update(&self, registry: &StreamRegistry, targets: &IngressTargets) {
        let digests = digests_of(targets);
        if digests != *self.in_registry.borrow() {
            registry.set_keys(digests.clone());
            self.in_registry.send_replace(digests);
        }
    }
}

impl KeySource for IngressKeys {
    fn catch_up<'a>(&'a self, digest: &'a str) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            self.log.try_catch_up().await;
            if digests_of(&targets::all(&self.log.state())).contains_key(digest) {
                let mut in_registry = self.in_registry.subscribe();
                let is_set = in_registry.wait_for(|digests| digests.contains_key(digest));
                // The ingress may be deleted meanwhile.
                drop(timeout(SET_WITHIN, is_set).await);
            }
        })
    }
}

fn digests_of(targets: &IngressTargets) -> Digests {
    let keyed = |target: &IngressTarget| {
        Some((stream_keys::stored_digest(target.key.as_ref()?), target.stream.clone()))
    };
    targets.values().filter_map(keyed).collect()
}
