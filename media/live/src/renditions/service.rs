//! The service as a node sees it.

use std::sync::{Arc, Weak};

use cluster_mesh::{Channel, Mesh};
use live_origin::{Hls, StreamRegistry};
use media_sandbox::Sandbox;
use platform_runtime::spawn;
use proto::id::StreamName;
use tokio_util::task::AbortOnDropHandle;

use crate::renditions::{Config, maker::Makers, peers, viewing::Viewings};

/// The service on one node. Cheap to clone.
#[derive(Clone)]
pub struct Renditions {
    makers: Arc<Makers>,
    _viewings: Arc<Viewings>,
    _peers: Arc<AbortOnDropHandle<()>>,
}

impl Renditions {
    /// Starts it. `hls` serves the renditions, beside the streams of `registry`.
    #[must_use]
    pub fn start(
        config: &Config,
        mesh: &Mesh,
        registry: StreamRegistry,
        hls: &Hls,
        sandbox: &Sandbox,
    ) -> Self {
        let makers = Arc::new(Makers::new(config.clone(), registry, sandbox.clone()));
        let viewings = Arc::new(Viewings::new(Arc::clone(&makers), hls.clone(), mesh.clone()));
        let served: Weak<Viewings> = Arc::downgrade(&viewings);
        hls.set_renditions(served);
        let peers = peers::serve(Arc::clone(&makers), mesh.incoming_streams(Channel::Renditions));
        let peers = Arc::new(AbortOnDropHandle::new(spawn::task(peers)));
        Self { makers, _viewings: viewings, _peers: peers }
    }

    /// How many renditions this node is making of each stream.
    #[must_use]
    pub fn running(&self) -> Vec<(StreamName, usize)> {
        self.makers.running()
    }

    /// Ends its workers.
    pub fn stop(&self) {
        self.makers.stop.cancel();
    }
}
