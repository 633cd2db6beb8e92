//! The `[timeouts]` section: how long the node waits before it takes a peer for gone.

use std::time::Duration;

use anyhow::ensure;
use serde::{Deserialize, Serialize};

/// The longest of any timeout, in seconds. A larger number is most likely in milliseconds.
const TIMEOUT_S_MAX: u32 = 600;

/// Timeouts, each from 1 to [`TIMEOUT_S_MAX`] seconds.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct TimeoutsConfig {
    /// The seconds until the participants of an unreachable node are removed. The default is
    /// generous: clients of a dead node reconnect much sooner, and those of a partitioned one
    /// continue.
    pub(crate) node_lost_s: u32,
    /// The seconds until an HTTP, WebSocket or RTMP client that reads nothing is disconnected.
    write_s: u32,
    /// The same during a download of a known length, such as a file or a segment, unless `write_s`
    /// is longer. Players stop reading while their buffers are full.
    download_s: u32,
    /// The seconds until an HLS viewer without requests is no longer counted; it can take up to
    /// twice as long. Players reload the playlist every few seconds.
    hls_viewer_s: u32,
    /// The seconds until a chat user whose last socket broke is offline. Most reconnect at once.
    offline_s: u32,
}

impl TimeoutsConfig {
    pub(crate) fn write(self) -> Duration {
        Duration::from_secs(self.write_s.into())
    }

    pub(crate) fn download(self) -> Duration {
        Duration::from_secs(self.download_s.max(self.write_s).into())
    }

    pub(crate) fn hls_viewer(self) -> Duration {
        Duration::from_secs(self.hls_viewer_s.into())
    }

    pub(crate) fn offline(self) -> Duration {
        Duration::from_secs(self.offline_s.into())
    }

    pub(super) fn check(self) -> anyhow::Result<()> {
        let Self { node_lost_s, write_s, download_s, hls_viewer_s, offline_s } = self;
        for (key, seconds) in [
            ("node_lost_s", node_lost_s),
            ("write_s", write_s),
            ("download_s", download_s),
            ("hls_viewer_s", hls_viewer_s),
            ("offline_s", offline_s),
        ] {
            ensure!(
                (1..=TIMEOUT_S_MAX).contains(&seconds),
                "timeouts.{key} is {seconds}, allowed are 1 to {TIMEOUT_S_MAX} seconds"
            );
        }
        Ok(())
    }
}

impl Default for TimeoutsConfig {
    fn default() -> Self {
        Self { node_lost_s: 10, write_s: 10, download_s: 300, hls_viewer_s: 10, offline_s: 5 }
    }
}
