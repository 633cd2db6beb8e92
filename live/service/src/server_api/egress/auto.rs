//! Automatic egress: `egress` in `CreateRoom`, and in the `roomConfig` of a token or of a dispatch
//! rule.

use cluster_http::{Caller, Error, Provenance};
use futures_util::future::BoxFuture;
use livekit_protocol as pb;
use platform_auth::KeyGrant;
use proto::{
    egress::{AutoEgress, EgressCommand, Layout, Selection, command::EgressAction},
    id::RoomName,
};
use rooms_routes::{AutoEgresses, EgressMaker};
use state_machine::egress::{Egresses, is_automated};

use super::{
    TwirpError,
    encoding::Encoding,
    request,
    request::{DirectFile, EgressRequest, other_storage},
    spec::SpecReader,
};
use crate::routes::{LiveApi, egress_id};

impl LiveApi {
    /// Checks what a back end with `api_key` wants of a room, before that is opened.
    async fn read_auto_egress(
        &self,
        api_key: &str,
        room: &RoomName,
        wanted: &pb::RoomEgress,
    ) -> Result<AutoEgress, TwirpError> {
        self.keys.require_grant(api_key, KeyGrant::RoomRecord).map_err(Error::from)?;
        let is_mixed = wanted.room.is_some() || wanted.participant.is_some();
        if is_mixed {
            self.config.require_mixer().map_err(Error::from)?;
        }
        let mut auto = AutoEgress {
            room: room.clone(),
            stream: self.stream_name(room, false),
            account: api_key.to_owned(),
            quota: self.config.quota,
            composite: None,
            participant: None,
            track: None,
        };

        let reader = SpecReader { state: self, api_key, is_back_end: true };
        if let Some(composite) = &wanted.room {
            let mut spec = reader.read_with_exports(&request::composite(composite)?).await?;
            spec.targets = self.store_targets(api_key, &spec.targets, &[]).await?;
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
    async fn start_auto_egress(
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

impl AutoEgresses for LiveApi {
    /// It is for back ends: the host of a room chooses no paths and no receivers.
    fn check<'a>(
        &'a self,
        caller: &'a Caller,
        room: &'a RoomName,
        wanted: &'a pb::RoomEgress,
    ) -> BoxFuture<'a, Result<AutoEgress, TwirpError>> {
        Box::pin(async {
            if caller.participant_room().is_some() {
                return Err(Error::GrantMissing("roomCreate without roomJoin").into());
            }
            self.read_auto_egress(&caller.key, room, wanted).await
        })
    }

    fn start<'a>(
        &'a self,
        provenance: &'a Provenance,
        auto: AutoEgress,
    ) -> BoxFuture<'a, Result<(), Error>> {
        Box::pin(self.start_auto_egress(provenance, auto))
    }

    fn try_start(
        &self,
        source: &'static str,
        maker: EgressMaker,
        room: RoomName,
        wanted: Result<pb::RoomEgress, TwirpError>,
    ) -> BoxFuture<'_, Result<(), String>> {
        Box::pin(self.try_auto_egress(source, maker, room, wanted))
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
