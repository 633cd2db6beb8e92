//! Twirp `Ingress` service: streams by RTMP, by WHIP and from URLs, published into rooms.

use cluster_http::twirp::{Call, Outcome, TwirpError, room_name};
use livekit_protocol as pb;
use proto::{
    id::RoomName,
    ingress::{Ingress, IngressAction, IngressParticipant, Input},
};
use rooms_signal::livekit::ingress;

use super::Rpc;
use crate::routes::{IngestUrl, ingress_id, stream_key};

impl Rpc<'_> {
    /// Reads the body for the call's method, and does it.
    pub(super) async fn call_ingress(&self) -> Outcome {
        let Call { method, form, body, .. } = *self.call;
        match method {
            "CreateIngress" => self.create_ingress(form.read(body)?).await,
            "UpdateIngress" => self.update_ingress(form.read(body)?).await,
            "ListIngress" => self.list_ingress(form.read(body)?).await,
            "DeleteIngress" => self.delete_ingress(form.read(body)?).await,
            _ => Err(TwirpError::bad_route("there is no such method")),
        }
    }

    async fn create_ingress(&self, request: pb::CreateIngressRequest) -> Outcome {
        let room = room_name(&request.room_name)?;
        self.caller.require_ingress(Some(&room))?;
        let input = match pb::IngressInput::try_from(request.input_type) {
            Ok(pb::IngressInput::RtmpInput) => Input::Encoder { key: stream_key() },
            Ok(pb::IngressInput::WhipInput) => Input::Whip { key: stream_key() },
            Ok(pb::IngressInput::UrlInput)
                if request.audio.is_some() || request.video.is_some() =>
            {
                return Err(TwirpError::unimplemented(
                    "URL_INPUT does not support audio and video",
                ));
            }
            Ok(pb::IngressInput::UrlInput) => self.api.url_input(&self.caller, request.url).await?,
            Err(_) => return Err(TwirpError::unimplemented("this input_type is not supported")),
        };
        if request.participant_identity.is_empty() {
            return Err(TwirpError::invalid("participant_identity is missing"));
        }
        let guest = IngressParticipant {
            room,
            identity: request.participant_identity.into(),
            name: request.participant_name,
            metadata: request.participant_metadata,
            label: request.name,
            enabled: request.enabled.unwrap_or(true),
        };
        let id = ingress_id(rand::random());
        self.show(&self.api.create_ingress(&self.caller, id, input, guest).await?).await
    }

    /// Empty fields stay as they are, as LiveKit has it.
    async fn update_ingress(&self, request: pb::UpdateIngressRequest) -> Outcome {
        let before = self.api.ingress(&self.caller, &request.ingress_id)?;
        let text = |new: String, old: String| if new.is_empty() { old } else { new };
        let old = before.guest;
        let guest = IngressParticipant {
            room: text(request.room_name, old.room.to_string()).into(),
            identity: text(request.participant_identity, old.identity.to_string()).into(),
            name: text(request.participant_name, old.name),
            metadata: text(request.participant_metadata, old.metadata),
            label: text(request.name, old.label),
            enabled: request.enabled.unwrap_or(old.enabled),
        };
        self.caller.require_ingress(Some(&guest.room))?;
        let update = IngressAction::Update { guest: Box::new(guest) };
        let changed = self.api.change_ingress(&self.caller, before.id, update).await?;
        self.show(&changed.ok_or(cluster_http::Error::NotFound)?).await
    }

    async fn list_ingress(&self, request: pb::ListIngressRequest) -> Outcome {
        let all = self.api.ingresses(&self.caller)?;
        let room = (!request.room_name.is_empty()).then(|| RoomName::from(request.room_name));
        let is_meant = |one: &Ingress| {
            let id = &request.ingress_id;
            (id.is_empty() || one.id.as_str() == id)
                && room.as_ref().is_none_or(|room| *room == one.guest.room)
        };
        let mut items = Vec::new();
        for ingress in &all {
            if is_meant(ingress) {
                items.push(self.info(ingress).await?);
            }
        }
        self.form.write(&pb::ListIngressResponse { items, next_page_token: None })
    }

    async fn delete_ingress(&self, request: pb::DeleteIngressRequest) -> Outcome {
        let ingress = self.api.ingress(&self.caller, &request.ingress_id)?;
        // Its session is forgotten with it.
        let mut info = self.info(&ingress).await?;
        self.api.change_ingress(&self.caller, ingress.id, IngressAction::Delete).await?;

        if let Some(state) = &mut info.state {
            state.status = pb::ingress_state::Status::EndpointInactive.into();
        }
        self.form.write(&info)
    }

    async fn show(&self, ingress: &Ingress) -> Outcome {
        self.form.write(&self.info(ingress).await?)
    }

    async fn info(&self, ingress: &Ingress) -> Result<pb::IngressInfo, TwirpError> {
        let IngestUrl { url, key: stream_key } =
            self.api.ingest_url(&self.caller, &self.parts.headers, ingress).await?;
        let session = self.api.log.state().session_of_ingress(ingress);
        let info = ingress::info(ingress, session.as_ref());
        Ok(pb::IngressInfo { url, stream_key, ..info })
    }
}
