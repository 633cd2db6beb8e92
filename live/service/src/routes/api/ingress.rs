//! Ingress logic shared by REST and the server API: commands, ingest URLs, stream keys.

use axum::http::HeaderMap;
use cluster_http::{Caller, Error};
use platform_auth::stream_keys;
use proto::{
    egress::Target,
    error::{ErrorCode, NodeError},
    id::{IngressId, RoomName},
    ingress::{Ingress, IngressAction, IngressCommand, IngressParticipant, Input, StreamKey},
};
use reqwest::Url;
use state_calls::shares::ParticipantIngresses;
use state_machine::{ingress::Ingresses, makers::INGRESS_MAKERS};

use super::{
    LiveApi,
    egress::{Host, minted},
    shares::{by_user, user_of},
};

/// An id made of 96 bits that are random, or that come of an idempotency key.
pub fn ingress_id(bits: [u8; 12]) -> IngressId {
    minted("IN_", &bits).into()
}

/// An unguessable stream key of more than 128 bits.
pub fn stream_key() -> StreamKey {
    StreamKey(minted("", &rand::random::<[u8; 24]>()))
}

/// An ingest URL and its stream key.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct IngestUrl {
    pub url: String,
    pub key: String,
}

impl LiveApi {
    /// Applies an ingress command and returns the new state; `None` if the ingress no longer
    /// exists.
    ///
    /// # Errors
    /// The command is rejected.
    pub async fn change_ingress(
        &self,
        caller: &Caller,
        ingress: IngressId,
        action: IngressAction,
    ) -> Result<Option<Ingress>, Error> {
        let changed = self.submit_within_share(caller, IngressCommand { ingress, action }).await;
        if changed.as_ref().is_err_and(|error| error.code() == ErrorCode::TooManyIngresses) {
            metrics::counter!("stoa_ingresses_refused_total").increment(1);
        }
        Ok(changed?.map(|ingress| *ingress))
    }

    async fn submit_within_share(
        &self,
        caller: &Caller,
        command: IngressCommand,
    ) -> Result<Option<Box<Ingress>>, Error> {
        let provenance = self.provenance_with_participant(caller);
        let Some(user) = user_of(caller) else {
            return self.submit_for::<Ingresses>(&provenance, &command).await;
        };
        let command = by_user(caller, user, command);
        self.submit_for::<ParticipantIngresses>(&provenance, &command).await
    }

    /// Makes an ingress.
    ///
    /// # Errors
    /// Its identity is taken, or there are too many.
    pub async fn create_ingress(
        &self,
        caller: &Caller,
        id: IngressId,
        mut input: Input,
        guest: IngressParticipant,
    ) -> Result<Ingress, Error> {
        if let Input::Encoder { key } | Input::Whip { key } = &mut input {
            let sealed = stream_keys::seal_key(&self.keys, &caller.key, key);
            *key = sealed.ok_or(Error::Internal)?;
        }
        // Its id is the name of its stream.
        let id =
            (self.log.state().applications.prefix_of(guest.room.as_str()) + id.as_str()).into();
        let create = IngressAction::Create { input, guest: Box::new(guest) };
        self.change_ingress(caller, id, create).await?.ok_or(Error::NotFound)
    }

    /// The input of an ingress that pulls from a URL, checked and sealed.
    ///
    /// # Errors
    /// The token names a room, or the node may not pull from the URL.
    pub async fn url_input(&self, caller: &Caller, url: String) -> Result<Input, Error> {
        // As for other pulls: the hosts of rooms do not choose what nodes connect to.
        if caller.grant.room.is_some() {
            return Err(Error::GrantMissing("ingressAdmin for all rooms"));
        }
        let origin = self.config.origin.as_ref().ok_or(ErrorCode::LiveDisabled)?;
        if let Some(fault) = origin.source_fault(&url).await {
            return Err(NodeError::new(ErrorCode::MalformedRequest, format!("url: {fault}")).into());
        }
        let source = stream_keys::seal_source(&self.keys, &caller.key, &Target { url });
        Ok(Input::Url { source: source.ok_or(Error::Internal)? })
    }

    /// Every ingress that a caller may manage.
    ///
    /// # Errors
    /// The caller may manage none.
    pub fn ingresses(&self, caller: &Caller) -> Result<Vec<Ingress>, Error> {
        let room = caller.grant.room.as_ref();
        caller.require_ingress(room)?;
        let is_managed = |one: &&Ingress| {
            room.is_none_or(|room| *room == one.guest.room)
                && caller.reaches(one.guest.room.as_str())
        };
        Ok(self.log.state().ingresses.ingresses().filter(is_managed).cloned().collect())
    }

    /// One that a caller may manage.
    ///
    /// # Errors
    /// The caller may manage none, or none has this id.
    pub fn ingress(&self, caller: &Caller, id: &str) -> Result<Ingress, Error> {
        let found = self.ingresses(caller)?.into_iter().find(|one| one.id.as_str() == id);
        Ok(found.ok_or(ErrorCode::IngressNotFound)?)
    }

    /// The ingest URL of an ingress, on the request's host, with its key if the caller may know
    /// that. An ingress of an existing stream has none.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub async fn ingest_url(
        &self,
        caller: &Caller,
        headers: &HeaderMap,
        ingress: &Ingress,
    ) -> Result<IngestUrl, Error> {
        let host = self.host(headers);
        let url = match &ingress.input {
            Input::Encoder { .. } => self.config.rtmp_url(host.name, "live"),
            Input::Whip { .. } => whip_endpoint(&host, &ingress.guest.room).unwrap_or_default(),
            Input::Stream { .. } | Input::ViewedStream { .. } => return Ok(IngestUrl::default()),
            Input::Url { source } => source.masked(),
        };
        let may_know_key = self.may_know_key(caller, ingress.id.clone()).await?;
        let key = ingress.key().filter(|_| may_know_key);
        let key = key.and_then(|key| stream_keys::open_key(&self.keys, key));
        Ok(IngestUrl { url, key: key.unwrap_or_default() })
    }

    /// A key passes every lock and ban. So a host gets only those that end with their removal,
    /// unless their token has `ingressAdmin`.
    async fn may_know_key(&self, caller: &Caller, id: IngressId) -> Result<bool, Error> {
        let Some(user) = user_of(caller).filter(|_| !caller.is_ingress_admin()) else {
            return Ok(true);
        };
        let maker = self.log.read(move |rows| INGRESS_MAKERS.maker_of(rows, id.as_str())).await?;
        Ok(maker.is_some_and(|maker| maker.identity == user.identity))
    }
}

/// The WHIP endpoint of a room, whatever it is called.
fn whip_endpoint(host: &Host<'_>, room: &RoomName) -> Option<String> {
    let prefix = cluster_http::path_prefix::current();
    let mut url = Url::parse(&format!("{}://{}{prefix}/whip", host.scheme, host.authority)).ok()?;
    url.path_segments_mut().ok()?.push(room.as_str());
    Some(url.into())
}
