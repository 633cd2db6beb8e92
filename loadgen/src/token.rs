//! Access tokens signed with an API key, as a back end signs them.

use anyhow::Result;
use jsonwebtoken::{Algorithm, EncodingKey, Header};
use serde::Serialize;

use crate::clock;

/// How long tokens are good, in seconds.
const LIVES_S: u64 = 6 * 3600;

/// An API key with its secret.
#[derive(Clone, Debug)]
pub(crate) struct Key {
    pub(crate) name: String,
    pub(crate) secret: String,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Claims<'a> {
    iss: &'a str,
    sub: &'a str,
    exp: u64,
    #[serde(skip_serializing_if = "is_false")]
    im: bool,
    #[serde(skip_serializing_if = "is_false")]
    im_admin: bool,
    #[serde(skip_serializing_if = "is_false")]
    node_admin: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    video: Option<Grant<'a>>,
}

/// A participant's permissions in a room.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Grant<'a> {
    room_join: bool,
    room: &'a str,
    can_publish: bool,
    /// Otherwise who publishes nothing cannot write either.
    can_publish_data: bool,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde asks so")]
const fn is_false(flag: &bool) -> bool {
    !*flag
}

impl Key {
    /// A user's token for chat.
    pub(crate) fn user(&self, user: &str) -> Result<String> {
        self.sign(user, true, None)
    }

    /// A user's token for a room.
    pub(crate) fn room(&self, room: &str, identity: &str, can_publish: bool) -> Result<String> {
        let grant = Grant { room_join: true, room, can_publish, can_publish_data: true };
        self.sign(identity, false, Some(grant))
    }

    /// The back end's own token.
    pub(crate) fn backend(&self) -> Result<String> {
        self.sign("loadgen", false, None)
    }

    fn sign(&self, sub: &str, im: bool, video: Option<Grant<'_>>) -> Result<String> {
        let exp = clock::unix_s() + LIVES_S;
        let is_backend = !im && video.is_none();
        let (im_admin, node_admin) = (is_backend, is_backend);
        let claims = Claims { iss: &self.name, sub, exp, im, im_admin, node_admin, video };
        let key = EncodingKey::from_secret(self.secret.as_bytes())?;
        Ok(jsonwebtoken::encode(&Header::new(Algorithm::HS256), &claims, &key)?)
    }
}
