//! What the parts of push share on one node.

use std::{ops::Deref, sync::Arc};

use cluster_http::Error;
use im_server::{DeviceProber, ServiceContext};
use platform_auth::{Reloadable, secret::Secret};
use platform_runtime::{conditions::Condition, spawn};
use proto::error::{ErrorCode, NodeError};
use state_chat::{push, push::PushCommand};
use tokio::sync::Mutex;

use crate::{
    providers::{Providers, Setup},
    push::{Config, mint},
};

const NOT_RELOADED: Condition = Condition::new(
    "pushNotReloaded",
    "Correct [push], and reload.",
    "/docs/chat/push.html#if-it-does-not-work",
);

/// Cheap to clone.
#[derive(Clone)]
pub(crate) struct Service(Arc<Shared>);

pub(crate) struct Shared {
    pub(crate) context: ServiceContext,
    pub(crate) config: Reloadable<Config>,
    pub(crate) prober: DeviceProber,
    clients: Mutex<Option<Arc<Clients>>>,
}

/// What is made from the configuration and the cluster's seed.
pub(crate) struct Clients {
    config: Arc<Config>,
    pub(crate) providers: Providers,
    /// For the ids of notifications.
    pub(crate) secret: Secret,
}

impl Service {
    pub(crate) fn new(config: &Config, context: &ServiceContext) -> Self {
        Self(Arc::new(Shared {
            context: context.clone(),
            config: Reloadable::new(config.clone()),
            prober: DeviceProber::start(context),
            clients: Mutex::default(),
        }))
    }

    /// The clients of the configuration in force. The first call in a cluster makes its seed.
    pub(crate) async fn clients(&self) -> Result<Arc<Clients>, Error> {
        let mut known = self.clients.lock().await;
        let config = self.config.get();
        if let Some(clients) = known.as_ref().filter(|one| Arc::ptr_eq(&one.config, &config)) {
            return Ok(Arc::clone(clients));
        }
        let (setup, new) = (setup(&self.context, self.seed().await?), Arc::clone(&config));
        let secret = Secret::from(setup.vapid_seed);
        let made = spawn::blocking(move || Providers::new(&new, &setup));
        NOT_RELOADED.clear("");
        let providers = match (made.await.map_err(|_| Error::Internal)?, known.as_ref()) {
            (Ok(providers), _) => providers,
            (Err(error), Some(former)) => {
                tracing::error!(%error, "push keeps its former services");
                NOT_RELOADED.raise("", format_args!("Push keeps its former services: {error}"));
                former.providers.clone()
            }
            (Err(error), None) => {
                return Err(NodeError::new(ErrorCode::PushNotConfigured, error).into());
            }
        };
        Ok(Arc::clone(known.insert(Arc::new(Clients { config, providers, secret }))))
    }

    async fn seed(&self) -> Result<[u8; 32], Error> {
        if let Some(seed) = self.context.log.read(push::seed).await? {
            return Ok(seed);
        }
        self.context.submit::<push::Push>(&PushCommand::Seed(mint::seed())).await?;
        self.context.log.read(push::seed).await?.ok_or(Error::Internal)
    }
}

fn setup(context: &ServiceContext, vapid_seed: [u8; 32]) -> Setup {
    Setup { keys: context.keys.clone(), vapid_seed, is_dev: context.is_dev }
}

impl Deref for Service {
    type Target = Shared;

    fn deref(&self) -> &Shared {
        &self.0
    }
}
