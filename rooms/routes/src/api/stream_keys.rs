//! The stream key of an ingress, which a WHIP encoder may show in place of a token.

use cluster_http::{Caller, Credentials, Error};
use platform_auth::{AuthError, Claims, Token, stream_keys};
use proto::{
    grant::{Grant, ParticipantKind, Permission},
    ingress::{Ingress, IngressParticipant, Input},
};

use super::RoomsApi;

impl RoomsApi {
    /// Verifies a token, or the stream key of a WHIP ingress in its place.
    pub(crate) fn verify_token_or_key(
        &self,
        credentials: &Credentials<'_>,
    ) -> Result<Caller, Error> {
        let token = credentials.token().ok_or(AuthError::Missing)?;
        // Tokens have two dots, keys none.
        if token.contains('.') {
            return credentials.verify();
        }
        // Comparing digests gives nothing of a key away, however long it takes.
        let digest = stream_keys::digest(token);
        let is_it = |one: &&Ingress| match &one.input {
            Input::Whip { key } => one.guest.enabled && stream_keys::stored_digest(key) == digest,
            Input::Encoder { .. }
            | Input::Stream { .. }
            | Input::ViewedStream { .. }
            | Input::Url { .. } => false,
        };
        let state = self.log.state();
        let found = state.ingresses.ingresses().find(is_it);
        let found = found.filter(|one| !state.withdrawn_keys.has_paused_ingress(&one.id));
        let guest = found.ok_or(AuthError::Malformed)?.guest.clone();
        self.log.require_active(guest.room.as_str())?;
        Ok(Caller(claims(guest, self.clock.now().as_secs())))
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
