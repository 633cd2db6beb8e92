//! Time and randomness, which the core takes as arguments.
#![expect(clippy::disallowed_methods, reason = "this is the clock module")]

use std::{
    sync::LazyLock,
    time::{Duration, Instant, SystemTime, UNIX_EPOCH},
};

use sdk_core::{Now, ids::Cmid};

use crate::Error;

static ORIGIN: LazyLock<Instant> = LazyLock::new(Instant::now);

pub(crate) fn now() -> Now {
    let since_epoch = wall_time().duration_since(UNIX_EPOCH).unwrap_or_default();
    let unix_ms = u64::try_from(since_epoch.as_millis()).unwrap_or(u64::MAX);
    Now { uptime: ORIGIN.elapsed(), unix_ms }
}

pub(crate) fn wall_time() -> SystemTime {
    SystemTime::now()
}

/// Waits until an uptime, or for ever.
pub(crate) async fn wait_until(uptime: Option<Duration>) {
    match uptime.and_then(|uptime| ORIGIN.checked_add(uptime)) {
        Some(at) => tokio::time::sleep_until(at.into()).await,
        None => std::future::pending().await,
    }
}

pub(crate) fn random<const N: usize>() -> Result<[u8; N], Error> {
    let mut bytes = [0; N];
    aws_lc_rs::rand::fill(&mut bytes).map_err(|_| Error::storage("there are no random numbers"))?;
    Ok(bytes)
}

pub(crate) fn new_cmid() -> Result<Cmid, Error> {
    Ok(sdk_core::ids::new_cmid(now().unix_ms, random()?))
}
