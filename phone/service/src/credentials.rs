//! With what a call that came in, or that of a lost node, answers its carrier's challenges.

use std::net::IpAddr;

use livekit_protocol as pb;
use phone_core::{address::Uri, digest::Credentials, flow::Flow, message::Message};

use crate::service::Phone;

const SEALED_FOR: &str = "sip hang-up";

/// An account that a node of the cluster registers.
pub(crate) struct RegisteredAccount {
    uri: Uri,
    /// The addresses of its registrar's servers.
    registrars: Vec<IpAddr>,
    credentials: Credentials,
}

impl Phone {
    /// Notes at which servers an account of the configuration is being registered.
    pub(crate) fn note_registrar(&self, uri: &Uri, servers: &[Flow], credentials: Credentials) {
        let registrars = servers.iter().map(|server| server.peer.ip()).collect();
        let mut accounts = self.accounts.lock();
        accounts.retain(|known| known.uri != *uri);
        accounts.push(RegisteredAccount { uri: uri.clone(), registrars, credentials });
    }

    /// Forgets an account that the configuration has lost.
    pub(crate) fn forget_registrar(&self, uri: &Uri) {
        self.accounts.lock().retain(|known| known.uri != *uri);
    }

    /// Those of the account that is called by its registrar, or else those of the trunk, or else
    /// those of any account at that registrar, which may name a number in place of the account.
    pub(crate) fn credentials_of_incoming(
        &self,
        invite: &Message,
        source: IpAddr,
        trunk: &pb::SipInboundTrunkInfo,
    ) -> Option<Credentials> {
        let called = Uri::parse(invite.request_uri()).map(|uri| uri.user);
        let accounts = self.accounts.lock();
        let at_source = || accounts.iter().filter(|account| account.registrars.contains(&source));
        if let Some(account) = at_source().find(|it| Some(&it.uri.user) == called.as_ref()) {
            return Some(account.credentials.clone());
        }
        if trunk.auth_password.is_empty() {
            return at_source().next().map(|account| account.credentials.clone());
        }
        Some(Credentials {
            username: trunk.auth_username.clone(),
            password: trunk.auth_password.clone(),
        })
    }

    /// For the row of a call. Its trunk may have come with the request, or be deleted meanwhile.
    pub(crate) fn seal_credentials(&self, credentials: &Credentials) -> Option<Vec<u8>> {
        let both = serde_json::to_vec(&[&credentials.username, &credentials.password]).ok()?;
        self.secret.seal(SEALED_FOR, &both)
    }

    pub(crate) fn open_credentials(&self, sealed: &[u8]) -> Option<Credentials> {
        let both = self.unseal(SEALED_FOR, sealed)?;
        let [username, password]: [String; 2] = serde_json::from_slice(&both).ok()?;
        Some(Credentials { username, password })
    }
}
