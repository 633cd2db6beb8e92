//! Ingress logic shared by REST, the server API and WHIP: authorization, ingest URLs, stream keys.

use axum::http::HeaderMap;
use proto::{
    error::{ErrorCode, Retry},
    grant::{Grant, ParticipantKind, Permission},
    id::{IngressId, RoomName},
    ingress::{Action, Command, Ingress, IngressParticipant, Input, StreamKey},
};
use reqwest::Url;
use serde_json::Value;

use crate::{
    ApiState,
    auth::{AuthError, Claims, Token},
    egress::{Host, minted},
    error::Error,
    node_api::{Answer, Call, NodeError},
};

/// Whether a token may manage the ingresses of a room, or of all rooms: `roomAdmin` or
/// `ingressAdmin` for the room; `ingressAdmin`, or `roomRecord` as back ends have it, without one.
pub(crate) fn check_rights(claims: &Claims, room: Option<&RoomName>) -> Result<(), Error> {
    let grant = &claims.grant;
    let video = claims.token.video.as_ref();
    let is_ingress_admin =
        video.and_then(|video| video.other.get("ingressAdmin")).and_then(Value::as_bool)
            == Some(true);
    match &grant.room {
        None if is_ingress_admin || grant.room_record => Ok(()),
        Some(granted) if is_ingress_admin || grant.room_admin => {
            if room == Some(granted) {
                Ok(())
            } else {
                Err(Error::WrongRoom)
            }
        }
        Some(_) | None => Err(Error::GrantMissing("ingressAdmin")),
    }
}

/// An id made of 96 bits that are random, or that come of an idempotency key.
pub(crate) fn ingress_id(bits: [u8; 12]) -> IngressId {
    minted("IN_", &bits).into()
}

/// An unguessable stream key of more than 128 bits.
pub(crate) fn stream_key() -> StreamKey {
    StreamKey(minted("", &rand::random::<[u8; 24]>()))
}

/// An ingest URL and its stream key.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct IngestUrl {
    pub(crate) url: String,
    pub(crate) key: String,
}

impl ApiState {
    /// Applies an ingress command and returns the new state; `None` if the ingress no longer
    /// exists.
    pub(crate) async fn change_ingress(
        &self,
        ingress: IngressId,
        action: Action,
    ) -> Result<Option<Ingress>, Error> {
        match self.call(Call::Ingress(Box::new(Command { ingress, action }))).await? {
            Answer::Ingress(ingress) => Ok(Some(*ingress)),
            Answer::Done => Ok(None),
            answer => Err(unexpected(&answer)),
        }
    }

    /// Makes an ingress.
    pub(crate) async fn create_ingress(
        &self,
        id: IngressId,
        input: Input,
        guest: IngressParticipant,
    ) -> Result<Ingress, Error> {
        let create = Action::Create { input, guest: Box::new(guest) };
        self.change_ingress(id, create).await?.ok_or(Error::NotFound)
    }

    /// Every ingress that a token may manage.
    pub(crate) async fn ingresses(&self, claims: &Claims) -> Result<Vec<Ingress>, Error> {
        check_rights(claims, claims.grant.room.as_ref())?;
        let room = claims.grant.room.as_ref();
        let all = self.all_ingresses().await?.into_iter();
        Ok(all.filter(|one| room.is_none_or(|room| *room == one.guest.room)).collect())
    }

    /// One that a token may manage.
    pub(crate) async fn ingress(&self, claims: &Claims, id: &str) -> Result<Ingress, Error> {
        let found = self.ingresses(claims).await?.into_iter().find(|one| one.id.as_str() == id);
        found.ok_or_else(|| {
            let code = ErrorCode::IngressNotFound;
            NodeError { code, message: code.text().to_owned(), retry: Retry::Never }.into()
        })
    }

    async fn all_ingresses(&self) -> Result<Vec<Ingress>, Error> {
        match self.call(Call::Ingresses).await? {
            Answer::Ingresses(all) => Ok(all),
            answer => Err(unexpected(&answer)),
        }
    }

    /// The ingest URL of an ingress, on the request's host. An ingress of an existing stream has
    /// none.
    pub(crate) fn ingest_url(&self, headers: &HeaderMap, ingress: &Ingress) -> IngestUrl {
        let host = self.host(headers);
        let url = match &ingress.input {
            Input::Encoder { .. } => {
                format!("rtmp://{}:{}/live", host.name, self.config.live.rtmp_port)
            }
            Input::Whip { .. } => whip_endpoint(&host, &ingress.guest.room).unwrap_or_default(),
            Input::Stream { .. } => return IngestUrl::default(),
        };
        IngestUrl { url, key: ingress.key().map(|key| key.0.clone()).unwrap_or_default() }
    }

    /// What a token allows, or the key of an ingress in its place.
    pub(crate) async fn authorize_or_key(
        &self,
        headers: &HeaderMap,
        query: Option<&str>,
    ) -> Result<Claims, Error> {
        let token = crate::state::token_of(headers, query).ok_or(AuthError::Missing)?;
        // Tokens have two dots, keys none.
        if token.contains('.') {
            return self.authorize(headers, query);
        }
        let is_it = |one: &Ingress| {
            let key = one.key().filter(|_| matches!(one.input, Input::Whip { .. }));
            let same = |key: &StreamKey| {
                aws_lc_rs::constant_time::verify_slices_are_equal(
                    key.0.as_bytes(),
                    token.as_bytes(),
                )
            };
            one.guest.enabled && key.is_some_and(|key| same(key).is_ok())
        };
        let found = self.all_ingresses().await?.into_iter().find(is_it);
        Ok(claims(found.ok_or(AuthError::Malformed)?.guest, self.clock.now().as_secs()))
    }
}

/// What the key of an ingress allows.
fn claims(guest: IngressParticipant, now_s: u64) -> Claims {
    let IngressParticipant { room, identity, name, metadata, .. } = guest;
    let token = Token::join(identity.as_str(), room.as_str(), now_s);
    let permission = Permission { can_subscribe: false, ..Permission::default() };
    let grant = Grant {
        room_join: true,
        room_create: true,
        room: Some(room),
        permission,
        kind: ParticipantKind::Ingress,
        name,
        metadata,
        ..Grant::default()
    };
    Claims { grant, ..Claims::new(String::new(), now_s, token) }
}

/// The WHIP endpoint of a room, whatever it is called.
fn whip_endpoint(host: &Host<'_>, room: &RoomName) -> Option<String> {
    let mut url = Url::parse(&format!("{}://{}/whip", host.scheme, host.authority)).ok()?;
    url.path_segments_mut().ok()?.push(room.as_str());
    Some(url.into())
}

fn unexpected(answer: &Answer) -> Error {
    tracing::error!(?answer, "internal: unexpected response type");
    Error::Internal
}
