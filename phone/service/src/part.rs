//! The telephone as a part of the node.

use std::{collections::BTreeMap, sync::Arc};

use cluster_http::part::{Part, Routes, Stage};
use futures_util::future::BoxFuture;
use proto::{
    error::NodeError,
    id::{Identity, RoomName},
};
use rooms_routes::{AttributeGuard, AutoEgresses, RoomsApi};

use crate::{
    SipConfig,
    attributes::writable_attributes,
    routes,
    server_api::{RINGING_PATHS, SipService},
    service::PhoneService,
};

/// The telephone of one node, which may be off. Cheap to clone.
#[derive(Clone)]
pub struct Telephone(SipService);

impl Telephone {
    /// A node without a `phone` serves the list of calls too, and refuses the server API.
    #[must_use]
    pub fn new(
        api: RoomsApi,
        egresses: Arc<dyn AutoEgresses>,
        phone: Option<PhoneService>,
    ) -> Self {
        Self(SipService { api, egresses, phone })
    }
}

impl Part for Telephone {
    type Settings = SipConfig;

    fn routes(&self) -> Routes {
        let rest = routes::endpoints(self.0.api.clone(), self.0.phone.clone());
        Routes { rest, untimed: RINGING_PATHS.into(), ..Routes::default() }
            .with_service(self.0.clone())
    }

    /// A telephone that is turned off keeps its limits until the restart.
    fn reload(&self, config: SipConfig) {
        if let Some(PhoneService(phone, _)) = self.0.phone.as_ref().filter(|_| config.is_enabled())
        {
            phone.node.reloaded.set(config);
        }
    }

    async fn stop(&self, stage: Stage) {
        if let (Stage::HangUp, Some(phone)) = (stage, &self.0.phone) {
            phone.stop().await;
        }
    }
}

impl AttributeGuard for Telephone {
    fn writable<'a>(
        &'a self,
        room: &'a RoomName,
        identity: &'a Identity,
        attributes: BTreeMap<String, String>,
    ) -> BoxFuture<'a, Result<BTreeMap<String, String>, NodeError>> {
        Box::pin(writable_attributes(&self.0.api.log, room, identity, attributes))
    }
}
