//! The cluster's one APNs token. Apple refuses a team that signs new ones too often.

use proto::error::{ErrorCode, NodeError};
use state_chat::{
    push,
    push::{HolderAction, SealedToken},
};

use super::Dispatcher;
use crate::{providers::ApnsToken, push::service::Clients};

const PURPOSE: &str = "apns token";

impl Dispatcher {
    /// Goes on with the stored token while it is good, and else stores a new one.
    pub(super) async fn share_apns_token(&self, clients: &Clients) -> Result<(), NodeError> {
        let _turn = self.token_turn.lock().await;
        let secrets = self.service.context.secrets.get();
        let stored =
            self.read(push::apns_token).await?.and_then(|SealedToken { issued_at, sealed }| {
                Some(ApnsToken { issued_at, secret: secrets.open(PURPOSE, &sealed)? })
            });
        stored.iter().for_each(|token| clients.providers.import_apns_token(token));
        let Some(ApnsToken { issued_at, secret }) = clients.providers.apns_token(self.log.now())
        else {
            return Ok(());
        };
        if stored.is_none_or(|stored| stored.issued_at != issued_at) {
            let sealed = secrets.current.seal(PURPOSE, &secret).ok_or(ErrorCode::Internal)?;
            self.submit(HolderAction::KeepToken(SealedToken { issued_at, sealed })).await?;
        }
        Ok(())
    }
}
