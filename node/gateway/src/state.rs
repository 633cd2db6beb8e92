//! The state of the gateway's own handlers and middleware.

use std::{ops::Deref, sync::Arc};

use cluster_http::{ApiState, part::Hooks};

use crate::config::Config;

/// What the gateway's handlers share. Cheap to clone.
#[derive(Clone)]
pub(crate) struct GatewayState(pub(crate) Arc<GatewayParts>);

/// The contents of [`GatewayState`].
pub(crate) struct GatewayParts {
    /// What the handlers of all parts share.
    pub(crate) api: ApiState,
    pub(crate) config: Config,
    pub(crate) hooks: Vec<Arc<dyn Hooks>>,
}

impl Deref for GatewayState {
    type Target = GatewayParts;

    fn deref(&self) -> &GatewayParts {
        &self.0
    }
}
