//! The admission of a stream's viewer to what outlasts a request: a pass, a reminder, an ingress.

use cluster_http::{Error, with_url_makers};
use live_core::url_signing::Network;
use platform_auth::{Token, viewing::Viewing};
use proto::{
    egress::Egress,
    id::{RoomName, StreamName},
    ingress::ViewerAccess,
    link_keys::LinkMaker,
};
use state_machine::endings::{self, Maker, Provenance, Thing};
use state_streams::stream_details;

use super::LiveApi;
use crate::stream_api::{AdmittedViewer, StreamClient};

/// A client that may play a stream.
pub(crate) struct Viewer {
    /// Its stream and its chat, whose names it may not be told.
    pub(crate) viewing: Viewing,
    /// The name of the chat that it is told.
    pub(crate) shown_chat: RoomName,
    /// The call that this stream is of. A call that has joined a show is none.
    pub(crate) broadcast: Option<Egress>,
    /// The makers with whom its URL ends.
    url_makers: Provenance,
}

impl LiveApi {
    /// Admits a client as if it played a stream by HLS.
    pub(crate) async fn admit_viewer(
        &self,
        asked_for: &StreamName,
        client: &StreamClient<'_>,
    ) -> Result<Viewer, Error> {
        let origin = self.config.origin.as_ref().ok_or(Error::NotFound)?;
        let AdmittedViewer { stream, lifetime, label, maker } =
            origin.admit_viewer(asked_for, client).await?;
        let url_makers = self.url_makers(asked_for, maker).await?;
        let access = ViewerAccess {
            until: lifetime.map(|lifetime| self.clock.now() + lifetime),
            address: Network::of_subscriber(client.address).to_string(),
            label,
        };

        let is_meant = |egress: &&Egress| {
            egress.is_on_air() && egress.stream == stream && !egress.spec.joins_show
        };
        let broadcast = self.log.state().egresses.egresses().find(is_meant).cloned();
        let chat = match &broadcast {
            Some(egress) => egress.room.clone(),
            None => stream_details::room_of(&stream),
        };

        // A stream's own chat is named after it, and a call may be too.
        let reveals_stream = stream != *asked_for && chat.as_str().contains(stream.as_str());
        let shown_chat =
            if reveals_stream { stream_details::room_of(asked_for) } else { chat.clone() };
        Ok(Viewer { viewing: Viewing { stream, chat, access }, shown_chat, broadcast, url_makers })
    }

    async fn url_makers(
        &self,
        stream: &StreamName,
        signer: Option<LinkMaker>,
    ) -> Result<Provenance, Error> {
        match signer {
            Some(LinkMaker::Key(name)) => Ok(Provenance::of_key(&name)),
            Some(LinkMaker::Operator(name)) => {
                let since_s = self.log.state().operators.rights_since_s(&name).unwrap_or_default();
                Ok(Provenance::default().with(Maker::Operator { name, since_s }))
            }
            // The short link of an owned stream signs with a key of its own.
            None => {
                let link = Thing::StreamLink(stream.clone());
                Ok(self.log.read(move |rows| endings::provenance_of(rows, &link)).await?)
            }
        }
    }

    /// Makes a token end with the right of the viewer who gets it.
    pub(crate) fn bind_to_viewer(&self, mut token: Token, viewer: &Viewer) -> Result<Token, Error> {
        let until_s = viewer.viewing.access.until.map(|until| until.as_secs());
        token.exp = token.exp.into_iter().chain(until_s).min();
        let token = with_url_makers(token, &viewer.url_makers);

        let api_key = viewer.broadcast.as_ref().map(|egress| egress.account.as_str());
        viewer.viewing.seal_into(&self.keys, api_key, token).ok_or(Error::Internal)
    }

    /// The key that must sign a viewer's token for `room` if the cluster's back end has mapped a
    /// name to the stream of another owner. The key of either application would be refused.
    pub(crate) fn signer_across_owners(&self, room: &RoomName, viewer: &Viewer) -> Option<String> {
        let applications = &self.log.state().applications;
        let names = [viewer.viewing.chat.as_str(), viewer.viewing.stream.as_str()];
        let is_mixed = names.iter().any(|name| !applications.have_same_owner(name, room.as_str()));
        is_mixed.then(|| self.keys.signer_of(&Token::join("viewer", "", 0)))?
    }
}
