//! Opens the stream of a task: one of the cluster's, on whichever node, or one at a URL.

use std::{collections::VecDeque, time::Duration};

use live_core::media::Unit;
use live_origin::{Dialer, registry::Viewer};
use live_service::pull::{PullError, PullProgress, PullReader, PullUrl};
use media_model::{Fault, FaultKind};
use media_package::MP4_DEMUXERS;
use proto::id::StreamName;
use tokio::time::{Instant, sleep, timeout};

use crate::task::node::Node;

/// How often a URL is tried at least.
const URL_TRIES: u32 = 3;
/// The pause after the first try of a URL. It grows by as much with each of the next nine.
const URL_PAUSE: Duration = Duration::from_secs(1);
/// How often the registry is asked for a stream. It keeps the stream's beginning for longer.
const LOOK_EVERY: Duration = Duration::from_millis(250);
/// An open stream must deliver media within this time.
const MEDIA_WITHIN: Duration = Duration::from_secs(30);
/// Reasons are cut to this length: they may quote the other server.
const REASON_BYTES_MAX: usize = 300;
/// Shorter parts of a URL are no secrets, and hiding them would garble a reason.
const SECRET_BYTES_MIN: usize = 4;

/// Where a task's stream is.
pub(crate) enum Source {
    Stream(StreamName),
    Url {
        url: PullUrl,
        /// The URL with its secrets.
        text: String,
        dialer: Dialer,
        progress: PullProgress,
    },
}

/// An open stream.
pub(crate) struct Reader {
    input: Input,
    waiting: VecDeque<Unit>,
}

enum Input {
    Viewer(Viewer),
    /// With its URL, and the same without secrets.
    Pull(Box<PullReader>, String, String),
}

/// Why a stream gives no more.
#[derive(Debug)]
pub(crate) enum End {
    /// Its server, or its publisher, said so or stayed away.
    Over,
    /// The connection to its server failed.
    Broken(Fault),
}

impl Source {
    /// Tries until media arrives, or `patience` has passed.
    pub(crate) async fn open(&self, node: &Node, patience: Duration) -> Result<Reader, Fault> {
        let (until, mut tries) = (Instant::now() + patience, 0);
        loop {
            tries += 1;
            let opened = timeout(MEDIA_WITHIN, self.try_open(node, tries > 1)).await;
            let fault = match opened {
                Ok(Ok(reader)) => return Ok(reader),
                Ok(Err(fault)) => fault,
                Err(_) => Fault::new(FaultKind::Unreachable, "the stream delivers no media"),
            };
            let (pause, tries_min) = match self {
                Self::Stream(_) => (LOOK_EVERY, 1),
                Self::Url { .. } => (URL_PAUSE * tries.min(10), URL_TRIES),
            };
            if tries >= tries_min && Instant::now() >= until {
                return Err(fault);
            }
            sleep(pause).await;
        }
    }

    /// Whether it is known to have more than was read, so that the task has not done its work.
    pub(crate) fn has_unread(&self) -> bool {
        matches!(self, Self::Url { progress, .. } if progress.has_unread())
    }

    async fn try_open(&self, node: &Node, has_waited: bool) -> Result<Reader, Fault> {
        let (input, first) = match self {
            Self::Stream(name) => {
                let gone = |cause: &dyn std::fmt::Display| Fault::new(FaultKind::SourceGone, cause);
                let viewer = node.registry.read_for_task(name).map_err(|error| gone(&error))?;
                let mut viewer = if has_waited { viewer.from_its_beginning() } else { viewer };
                let chunk = viewer.next().await.ok_or_else(|| gone(&"the stream has ended"))?;
                (Input::Viewer(viewer), chunk.units().to_vec())
            }
            Self::Url { url, text, dialer, progress } => {
                let fault = |error| fault(&error, text, &url.to_string());
                let inside = node.context.access.get().private_networks;
                let mut reader =
                    url.open(dialer, MP4_DEMUXERS, inside, progress).await.map_err(fault)?;
                let unit = reader.next().await.map_err(fault)?;
                (Input::Pull(Box::new(reader), text.clone(), url.to_string()), vec![unit])
            }
        };
        Ok(Reader { input, waiting: first.into() })
    }
}

impl Reader {
    /// The next unit. The future of a URL must not be dropped before the reader is.
    pub(crate) async fn next(&mut self) -> Result<Unit, End> {
        loop {
            if let Some(unit) = self.waiting.pop_front() {
                return Ok(unit);
            }
            match &mut self.input {
                Input::Viewer(viewer) => {
                    self.waiting
                        .extend(viewer.next().await.ok_or(End::Over)?.units().iter().cloned());
                }
                Input::Pull(reader, url, shown) => {
                    return reader.next().await.map_err(|error| match error {
                        PullError::Ended => End::Over,
                        _ => End::Broken(fault(&error, url, shown)),
                    });
                }
            }
        }
    }

    /// How long ago the last unit was live.
    pub(crate) const fn behind(&self) -> Duration {
        match &self.input {
            Input::Viewer(viewer) => viewer.behind(),
            Input::Pull(..) => Duration::ZERO,
        }
    }
}

/// A server's refusal may repeat the stream key, so the parts of `url` that `shown` lacks are
/// hidden.
fn fault(error: &PullError, url: &str, shown: &str) -> Fault {
    let (kind, mut reason) = match error {
        PullError::PrivateAddress => {
            let cause = "the URL leads to this machine or a private network";
            (FaultKind::SourceRefused, format!("{cause}; library.private_networks allows it"))
        }
        PullError::Status(_) | PullError::Unavailable(..) => {
            (FaultKind::SourceRefused, error.to_string())
        }
        _ => (FaultKind::Unreachable, error.to_string()),
    };
    let is_secret = |part: &&str| part.len() >= SECRET_BYTES_MIN && !shown.contains(part);
    for secret in url.split(['/', '?', '&', '=', ':', '@']).filter(is_secret) {
        reason = reason.replace(secret, "***");
    }
    reason.truncate(reason.floor_char_boundary(REASON_BYTES_MAX));
    Fault::new(kind, reason)
}

#[cfg(test)]
mod tests {
    use super::{PullError, fault};

    #[test]
    fn a_reason_does_not_repeat_the_secrets_of_its_url() {
        let error = PullError::Name(std::io::Error::other("no live/k3y5?sign=9f9f at a.example"));
        let fault =
            fault(&error, "rtmp://a.example/live/k3y5?sign=9f9f", "rtmp://a.example/live/***");
        assert!(fault.message.ends_with("no live/***?***=*** at a.example"), "{fault}");
    }
}
