//! The push targets of an egress on their way into the log: checked, and sealed.

use cluster_http::Error;
use futures_util::future::join_all;
use platform_auth::stream_keys;
use proto::{
    egress::{Reject, Target, reject::Fault, spec::TARGETS_MAX},
    error::{ErrorCode, NodeError},
};

use super::LiveApi;

/// A stored target, and the same with its stream key.
pub struct OpenedTarget {
    stored: Target,
    pub plain: Target,
}

impl LiveApi {
    /// Opens stored targets. One that does not open stays sealed, so that an update keeps it.
    pub fn open_targets(&self, stored: &[Target]) -> Vec<OpenedTarget> {
        let open = |stored: &Target| {
            let plain = stream_keys::open_target(&self.keys, stored);
            OpenedTarget { stored: stored.clone(), plain: plain.unwrap_or_else(|| stored.clone()) }
        };
        stored.iter().map(open).collect()
    }

    /// Targets as they are to be stored. Those that were there `before` keep their stored form, by
    /// which their pushes are recognised and go on.
    ///
    /// # Errors
    /// There are too many, or one is invalid, repeated, or leads to a private network.
    pub async fn store_targets(
        &self,
        api_key: &str,
        targets: &[Target],
        before: &[OpenedTarget],
    ) -> Result<Vec<Target>, Error> {
        // The state machine cannot see that two sealed targets are the same.
        let is_unique = |one: &Target| targets.iter().filter(|other| *other == one).count() == 1;
        if targets.len() > TARGETS_MAX || !targets.iter().all(is_unique) {
            return Err(invalid());
        }

        let mut stored = Vec::new();
        for (index, target) in targets.iter().enumerate() {
            stored.push(async move {
                match before.iter().find(|known| known.plain == *target) {
                    Some(known) => Ok(known.stored.clone()),
                    None => self.store_new_target(api_key, index, target).await,
                }
            });
        }
        join_all(stored).await.into_iter().collect()
    }

    async fn store_new_target(
        &self,
        api_key: &str,
        index: usize,
        target: &Target,
    ) -> Result<Target, Error> {
        if !target.is_valid() || target.ciphertext().is_some() {
            return Err(invalid());
        }
        if let Some(origin) = &self.config.origin
            && origin.refuses_target(&target.url).await
        {
            let message = format!(
                "targets[{index}] leads to this machine or a private network; \
                 egress.private_networks allows it"
            );
            return Err(NodeError::new(ErrorCode::MixSpecInvalid, message).into());
        }

        stream_keys::seal_target(&self.keys, api_key, target).ok_or(Error::Internal)
    }
}

fn invalid() -> Error {
    NodeError::from(Reject::SpecInvalid(Fault::Targets)).into()
}
