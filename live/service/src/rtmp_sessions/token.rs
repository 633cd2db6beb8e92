//! The fresh tokens of a session, made by the rules of a signalling session's.

use cluster_http::{ApiState, Caller};
use cluster_log::EndingWatch;
use platform_auth::{Description, KeySnapshot, Token};
use proto::{grant::Permission, id::RoomName, room::Participant};
use rooms_signal::livekit::signal::{REFRESH_EVERY, REFRESHED_FOR};
use tokio::time::Instant;

/// Keeps a participant's token valid, and equal to what the participant is and may do.
pub(super) struct TokenRefresher {
    token: Token,
    api_key: String,
    keys: KeySnapshot,
    makers: EndingWatch,
    /// Whether `api_key` only stands in for one that was removed or changed.
    is_key_successor: bool,
    /// `None`: a new one is due.
    latest: Option<SignedToken>,
}

struct SignedToken {
    text: String,
    at: Instant,
    permission: Permission,
    description: Description,
}

impl TokenRefresher {
    /// `keys` were taken before the caller's token was verified.
    pub(super) fn new(
        api: &ApiState,
        caller: Caller,
        keys: KeySnapshot,
        joined: &Participant,
    ) -> Self {
        let makers = api.log.watch_ending(api.authenticator.provenance(&caller));
        let mut token = caller.0.token;
        token.date_if_undated(joined.joined_at.as_secs());
        Self { token, api_key: caller.0.key, keys, makers, is_key_successor: false, latest: None }
    }

    /// The token for a participant as it is now.
    pub(super) fn current(&mut self, api: &ApiState, own: &Participant) -> &str {
        self.latest.take_if(|latest| {
            latest.at.elapsed() >= REFRESH_EVERY
                || latest.permission != own.permission
                || !latest.description.is_of(own)
        });
        let latest = self.latest.get_or_insert_with(|| {
            let description = Description::of(own);
            let expires_at_s = (api.clock.now() + REFRESHED_FOR).as_secs();
            let mut token = self.token.refreshed(&own.permission, &description, expires_at_s);
            if self.is_key_successor {
                // A key that has left the files may still be revoked, and the token must end then.
                token = api.authenticator.vouch(token, self.makers.provenance());
            }
            let text = self.keys.sign(&self.api_key, &token).unwrap_or_else(|error| {
                // No finding: the key of one session is gone.
                tracing::error!(%error, key = self.api_key, "token not refreshed");
                String::new()
            });
            let permission = own.permission.clone();
            SignedToken { text, at: Instant::now(), permission, description }
        });
        &latest.text
    }

    pub(super) fn on_moved(&mut self, api: &ApiState, room: &RoomName, moved: &Participant) {
        if let Some(readmitted) = api.authenticator.readmit(&self.token, room, moved) {
            self.token = readmitted;
        }
        self.token.move_to(room);
        self.latest = None;
    }

    /// Waits until a maker of the token has ended. Meanwhile it goes on with the successor of an
    /// API key that is only removed or changed. Cancel safe.
    pub(super) async fn until_maker_ends(&mut self) {
        loop {
            tokio::select! {
                // A revoked key also leaves the keys, and no successor may sign for it.
                biased;
                () = self.makers.ended() => return,
                Some(successor) = self.keys.until_revoked(&self.api_key) => {
                    self.api_key = successor;
                    self.is_key_successor = true;
                    self.token = self.token.for_room_only();
                    self.latest = None;
                }
            }
        }
    }
}
