//! What the routes know of the configuration.

use std::{path::PathBuf, sync::Arc};

use platform_runtime::conditions::Condition;
use proto::{egress::command::Quota, error::ErrorCode};

use crate::stream_api::Origin;

const MIXER_MISSING: Condition = Condition::new(
    "mixerMissing",
    "Install the package stoa-mixer or use the complete image, and restart the node.",
    "/docs/calls/egress.html#if-it-does-not-work",
);

/// Egress and live streaming configuration.
#[derive(Clone, Debug)]
pub struct LiveConfig {
    /// The RTMP port advertised to callers; `None`: RTMP is off.
    pub rtmp_port: Option<u16>,
    /// Egress quota per API key.
    pub quota: Quota,
    /// The node's live streams; `None`: it has none.
    pub origin: Option<Arc<dyn Origin>>,
    /// Directory of egress logo and background images.
    pub images: PathBuf,
    /// The node has no program that mixes rooms.
    pub is_mixing_disabled: bool,
}

impl LiveConfig {
    /// Asks for the mixer on a user's behalf. A node may do without it until then.
    ///
    /// # Errors
    /// The node has none, which becomes a finding.
    pub fn require_mixer(&self) -> Result<(), ErrorCode> {
        if self.is_mixing_disabled {
            let text = "A recording or a mix was refused, because stoa-mixer is missing";
            MIXER_MISSING.raise("", text);
            return Err(ErrorCode::LiveDisabled);
        }
        Ok(())
    }

    /// An RTMP URL of this node, which is empty if RTMP is off.
    pub(crate) fn rtmp_url(&self, host: &str, path: &str) -> String {
        self.rtmp_port.map(|port| format!("rtmp://{host}:{port}/{path}")).unwrap_or_default()
    }
}

impl Default for LiveConfig {
    /// Port 1935; 100 egresses for each key, of any length.
    fn default() -> Self {
        let quota = Quota { egresses: 100, minutes: 0 };
        Self {
            rtmp_port: Some(1935),
            quota,
            origin: None,
            images: PathBuf::new(),
            is_mixing_disabled: false,
        }
    }
}
