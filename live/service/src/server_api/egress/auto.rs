//! Automatic egress: `egress` in `CreateRoom`, and in the `roomConfig` of a token or of a dispatch
//! rule.

use std::pin::Pin;

use cluster_http::{Caller, Error, Provenance};
use live_service::routes::egress_id;
use livekit_protocol as pb;
use phone_service::{EgressMaker, RoomEgresses};
use platform_auth::KeyGrant;
use platform_runtime::spawn;
use proto::{
    egress::{AutoEgress, EgressCommand, Layout, Selection, command::EgressAction},
    id::RoomName,
};
use state_machine::egress::{Egresses, is_automated};

use super::{
    Rpc, TwirpError,
    encoding::Encoding,
    request::{self, DirectFile, EgressRequest, other_storage},
    spec::SpecReader,
};
use crate::GatewayState;

impl Rpc<'_> {
    /// Checks the `egress` of `CreateRoom`, which is for back ends: the host of a room chooses no
    /// paths and no receivers.
    pub(in crate::livekit::twirp) async fn auto_egress(
        &self,
        room: &RoomName,
        wanted: &pb::RoomEgress,
    ) -> Result<AutoEgress, TwirpError> {
        if self.caller.participant_room().is_some() {
            return Err(Error::GrantMissing("roomCreate without roomJoin").into());
        }
        self.api.shared.read_auto_egress(&self.caller.key, room, wanted).await
    }
}

impl GatewayState {
    /// Checks what a back end with `api_key` wants of a room, before that is opened.
    pub(in crate::livekit::twirp) async fn read_auto_egress(
        &self,
        api_key: &str,
        room: &RoomName,
        wanted: &pb::RoomEgress,
    ) -> Result<AutoEgress, TwirpError> {
        self.config.keys.require_grant(api_key, KeyGrant::RoomRecord).map_err(Error::from)?;
        let is_mixed = wanted.room.is_some() || wanted.participant.is_some();
        if is_mixed {
            self.config.live.require_mixer().map_err(Error::from)?;
        }
        let mut auto = AutoEgress {
            room: room.clone(),
            stream: self.live_api.stream_name(room, false),
            account: api_key.to_owned(),
            quota: self.config.live.quota,
            composite: None,
            participant: None,
            track: None,
        };

        let reader = SpecReader { state: self, api_key, is_back_end: true };
        if let Some(composite) = &wanted.room {
            let mut spec = reader.read_with_exports(&request::composite(composite)?).await?;
            spec.targets = self.live_api.store_targets(api_key, &spec.targets, &[]).await?;
            auto.composite = Some(spec);
        }
        if let Some(participant) = &wanted.participant {
            let mut spec = reader.read_with_exports(&of_participants(participant)).await?;
            spec.exports.keep_apart_by("{publisher_identity}");
            auto.participant = Some(spec);
        }
        if let Some(tracks) = &wanted.tracks {
            let mut spec = reader.read_with_exports(&of_tracks(tracks)?).await?;
            spec.exports.keep_apart_by("{track_id}");
            auto.track = Some(spec);
        }
        Ok(auto)
    }

    /// Has an open room start its egresses, unless it does so already.
    pub(crate) async fn start_auto_egress(
        &self,
        provenance: &Provenance,
        auto: AutoEgress,
    ) -> Result<(), Error> {
        let is_empty =
            auto.composite.is_none() && auto.participant.is_none() && auto.track.is_none();
        if is_empty || self.has_auto_egress(&auto.room).await {
            return Ok(());
        }
        let action = EgressAction::Automate(Box::new(auto));
        self.submit_for::<Egresses>(
            provenance,
            &EgressCommand { egress: egress_id(rand::random()), action },
        )
        .await?;
        Ok(())
    }

    /// The same for the `roomConfig.egress` of a participant who has joined. It does not wait, and
    /// what cannot be done is logged: the participant is not the one to mend it.
    pub(crate) fn start_auto_egress_of_token(&self, caller: &Caller, room: &RoomName) {
        let wanted =
            caller.token.room_config.as_ref().and_then(|config| config.other.get("egress"));
        let Some(wanted) = wanted.filter(|wanted| !wanted.is_null()).cloned() else { return };
        // The parser's message may quote the claim, and so the keys of a bucket.
        let wanted = serde_json::from_slice(wanted.to_string().as_bytes())
            .map_err(|_| TwirpError::invalid("it is no RoomEgress"));
        let provenance = self.authenticator.provenance(caller);
        let maker = EgressMaker { api_key: caller.key.clone(), provenance };
        let (state, room) = (self.clone(), room.clone());
        spawn::task(async move {
            let _logged = state.try_auto_egress("a token", maker, room, wanted).await;
        });
    }

    /// A failure is logged and counted, and its cause returned.
    async fn try_auto_egress(
        &self,
        source: &'static str,
        maker: EgressMaker,
        room: RoomName,
        wanted: Result<pb::RoomEgress, TwirpError>,
    ) -> Result<(), String> {
        if self.has_auto_egress(&room).await {
            return Ok(());
        }
        let started = async {
            let auto = self.read_auto_egress(&maker.api_key, &room, &wanted?).await?;
            self.start_auto_egress(&maker.provenance, auto).await.map_err(TwirpError::from)
        };
        started.await.map_err(|error| {
            metrics::counter!("stoa_egress_automatic_refused_total").increment(1);
            tracing::warn!(%room, %error, "roomConfig.egress of {source} is not started");
            error.to_string()
        })
    }

    async fn has_auto_egress(&self, room: &RoomName) -> bool {
        let room = room.clone();
        self.log.read(move |rows| is_automated(rows, &room)).await.unwrap_or(false)
    }
}

impl RoomEgresses for GatewayState {
    fn start(
        &self,
        maker: EgressMaker,
        room: RoomName,
        wanted: pb::RoomEgress,
    ) -> Pin<Box<dyn Future<Output = Result<(), String>> + Send + '_>> {
        Box::pin(self.try_auto_egress("a dispatch rule", maker, room, Ok(wanted)))
    }
}

/// The state machine fills in the participant.
fn of_participants(wanted: &pb::AutoParticipantEgress) -> EgressRequest<'_> {
    use pb::auto_participant_egress::Options;

    EgressRequest {
        selection: Some(Selection::Participant { identity: "".into(), screen_share: false }),
        layout: Layout::Single { identity: None },
        encoding: match &wanted.options {
            Some(Options::Advanced(options)) => Encoding::Advanced(options),
            Some(Options::Preset(preset)) => Encoding::Preset(*preset),
            None => Encoding::Usual,
        },
        files: wanted.file_outputs.iter().collect(),
        segments: wanted.segment_outputs.iter().collect(),
        ..EgressRequest::default()
    }
}

/// The state machine fills in the track.
fn of_tracks(wanted: &pb::AutoTrackEgress) -> Result<EgressRequest<'_>, TwirpError> {
    let s3 = match &wanted.output {
        Some(pb::auto_track_egress::Output::S3(s3)) => Some(s3),
        Some(_) => return Err(other_storage()),
        None => None,
    };
    Ok(EgressRequest {
        selection: Some(Selection::Track("".into())),
        direct_file: Some(DirectFile { path: &wanted.filepath, s3 }),
        ..EgressRequest::default()
    })
}
