//! What the routes know of the configuration.

use std::{path::PathBuf, sync::Arc};

use proto::egress::command::Quota;
use rooms_signal::streams::Origin;

/// Egress and live streaming configuration.
#[derive(Clone, Debug)]
pub struct LiveConfig {
    /// The RTMP port advertised to callers.
    pub rtmp_port: u16,
    /// Egress quota per API key.
    pub quota: Quota,
    /// The node's live streams; `None`: it has none.
    pub origin: Option<Arc<dyn Origin>>,
    /// Directory of egress logo and background images.
    pub images: PathBuf,
    /// The node has no program that mixes rooms.
    pub is_mixing_disabled: bool,
}

impl Default for LiveConfig {
    /// Port 1935; 100 egresses for each key, of any length.
    fn default() -> Self {
        let quota = Quota { egresses: 100, minutes: 0 };
        Self {
            rtmp_port: 1935,
            quota,
            origin: None,
            images: PathBuf::new(),
            is_mixing_disabled: false,
        }
    }
}
