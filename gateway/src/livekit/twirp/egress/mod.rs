//! Twirp `Egress` service, for room composite and web egress.

mod file;
#[cfg(test)]
mod tests;
mod web;

use std::time::Duration;

use livekit_protocol as pb;
use platform_http::Error;
use proto::{
    egress::{Egress, EgressSpec, Target, VideoSpec, command::StreamNaming},
    error::{ErrorCode, Retry},
    id::RoomName,
    unit::Bitrate,
};
use rooms_signal::{livekit::egress, node_api::NodeError};

use super::{
    error::TwirpError,
    room::{Outcome, Rpc, room_name},
};
use crate::api::egress::{egress_id, stream_name};

impl Rpc<'_> {
    /// Reads the body for `method` and does it.
    pub(super) async fn call_egress(&self, method: &str, body: &[u8]) -> Outcome {
        let form = self.form;
        match method {
            "StartRoomCompositeEgress" => self.start_room_composite(form.read(body)?).await,
            "UpdateLayout" => self.update_layout(form.read(body)?).await,
            "UpdateStream" => self.update_stream(form.read(body)?).await,
            "ListEgress" => self.list_egress(form.read(body)?).await,
            "StopEgress" => self.stop_egress(form.read(body)?).await,
            "StartWebEgress" => self.start_web_egress(form.read(body)?).await,
            "StartParticipantEgress"
            | "StartTrackCompositeEgress"
            | "StartTrackEgress"
            | "StartEgress"
            | "UpdateEgress" => {
                Err(TwirpError::unimplemented("only room composite and web egress are supported"))
            }
            _ => Err(TwirpError::bad_route("there is no such method")),
        }
    }

    async fn start_room_composite(&self, request: pb::RoomCompositeEgressRequest) -> Outcome {
        let room = room_name(&request.room_name)?;
        self.caller.require_egress(&room)?;
        // Each has a stream of its own: callers run several for one room.
        let stream = StreamNaming::Exactly(stream_name());
        let id = egress_id(rand::random());
        let spec = spec(&request)?;
        let egress = self.api.shared.start_egress(&self.caller, id, room, stream, spec).await?;
        self.form.write(&egress::info(&egress))
    }

    async fn update_layout(&self, request: pb::UpdateLayoutRequest) -> Outcome {
        let layout = egress::layout(&request.layout).ok_or_else(no_layout)?;
        let egress = self.running(&request.egress_id)?;
        let change = |spec: &mut EgressSpec| {
            spec.layout = layout.clone();
            Ok(())
        };
        let egress = self.api.shared.update_egress_spec(&self.caller, egress, None, change).await?;
        self.form.write(&egress::info(&egress))
    }

    async fn update_stream(&self, request: pb::UpdateStreamRequest) -> Outcome {
        if let Some(web) = self.web_egresses_with(&request.egress_id)? {
            return self.form.write(&web.update_stream(&self.caller.key, request).await?);
        }
        let egress = self.running(&request.egress_id)?;
        let (add, remove) = (&request.add_output_urls, &request.remove_output_urls);
        let targets = self.api.shared.open_targets(&egress.spec.targets);
        let is_there = |url: &String| targets.iter().any(|target| target.plain.url == *url);
        if !remove.iter().all(is_there) {
            return Err(TwirpError::invalid("a URL to remove is not among the outputs"));
        }
        let change = |spec: &mut EgressSpec| {
            spec.targets.retain(|target| !remove.contains(&target.url));
            let known: Vec<String> = spec.targets.iter().map(|target| target.url.clone()).collect();
            let new = add.iter().filter(|url| !known.contains(url));
            spec.targets.extend(new.map(|url| Target { url: url.clone() }));
            Ok(())
        };
        let egress = self.api.shared.update_egress_spec(&self.caller, egress, None, change).await?;
        self.form.write(&egress::info(&egress))
    }

    async fn list_egress(&self, request: pb::ListEgressRequest) -> Outcome {
        let granted = self.caller.grant.room.clone();
        let named = (!request.room_name.is_empty()).then(|| request.room_name.as_str().into());
        let room: Option<RoomName> = named.or(granted);
        match &room {
            Some(room) => self.caller.require_egress(room)?,
            None if self.caller.grant.room_record => {}
            None => return Err(Error::GrantMissing("roomRecord").into()),
        }
        let egresses = self.api.shared.egresses(room.as_ref());
        let is_meant = |egress: &&Egress| {
            let id = &request.egress_id;
            (id.is_empty() || egress.id.as_str() == id) && (!request.active || egress.runs())
        };
        let mut items: Vec<_> = egresses.iter().filter(is_meant).map(egress::info).collect();
        if let Some(web) = self.api.shared.web_egresses().filter(|_| room.is_none()) {
            items.extend(web.list(&self.caller.key, &request).await?);
        }
        self.form.write(&pb::ListEgressResponse { items, next_page_token: None })
    }

    async fn stop_egress(&self, request: pb::StopEgressRequest) -> Outcome {
        if let Some(web) = self.web_egresses_with(&request.egress_id)? {
            return self.form.write(&web.stop(&self.caller.key, &request.egress_id).await?);
        }
        let egress = self.running(&request.egress_id)?;
        self.form.write(&egress::info(&self.api.shared.stop_egress(egress.id).await?))
    }

    /// An egress that runs, if the token is good for its room.
    fn running(&self, id: &str) -> Result<Egress, TwirpError> {
        let caller = &self.caller;
        if !caller.grant.room_record && !caller.grant.room_admin {
            return Err(Error::GrantMissing("roomRecord").into());
        }
        let egresses = self.api.shared.egresses(caller.grant.room.as_ref());
        let refuse = |code: ErrorCode| {
            let message = code.text().to_owned();
            TwirpError::from(NodeError { code, message, retry: Retry::Never })
        };
        let egress = egresses.into_iter().find(|egress| egress.id.as_str() == id);
        let egress = egress.ok_or_else(|| refuse(ErrorCode::MixNotFound))?;
        caller.require_egress(&egress.room)?;
        if egress.runs() { Ok(egress) } else { Err(refuse(ErrorCode::MixEnded)) }
    }
}

fn no_layout() -> TwirpError {
    TwirpError::invalid("layout is none of grid, speaker and single-speaker")
}

#[expect(deprecated, reason = "older server SDKs still name one output")]
fn spec(request: &pb::RoomCompositeEgressRequest) -> Result<EgressSpec, TwirpError> {
    use pb::room_composite_egress_request::{Options, Output};

    let has_others = !(request.segment_outputs.is_empty() && request.image_outputs.is_empty())
        || matches!(request.output, Some(Output::Segments(_)));
    if has_others {
        return Err(TwirpError::unimplemented("only streams and one MP4 file are supported"));
    }
    if request.video_only || !request.custom_base_url.is_empty() {
        let msg = "neither video-only output nor custom templates are supported";
        return Err(TwirpError::unimplemented(msg));
    }
    let (single, file) = match &request.output {
        Some(Output::Stream(stream)) => (Some(stream), None),
        Some(Output::File(file)) => (None, Some(file)),
        Some(Output::Segments(_)) | None => (None, None),
    };
    let files: Vec<_> = request.file_outputs.iter().chain(file).collect();
    let urls = rtmp_urls(request.stream_outputs.iter().chain(single))?;
    let mut spec = EgressSpec {
        layout: egress::layout(&request.layout).ok_or_else(no_layout)?,
        targets: urls.into_iter().map(|url| Target { url }).collect(),
        recording: file::recording(&files, &request.room_name)?,
        ..EgressSpec::default()
    };
    let (video, audio) = match &request.options {
        Some(Options::Advanced(options)) => advanced(options)?,
        Some(Options::Preset(preset)) => (preset_of(*preset)?, None),
        None => (preset_of(pb::EncodingOptionsPreset::H264720p30.into())?, None),
    };
    spec.video = (!request.audio_only).then_some(video);
    spec.audio.bitrate = audio.unwrap_or(spec.audio.bitrate);
    Ok(spec)
}

fn rtmp_urls<'a>(
    outputs: impl Iterator<Item = &'a pb::StreamOutput>,
) -> Result<Vec<String>, TwirpError> {
    let mut urls = Vec::new();
    for output in outputs {
        let protocol = pb::StreamProtocol::try_from(output.protocol);
        if !matches!(protocol, Ok(pb::StreamProtocol::DefaultProtocol | pb::StreamProtocol::Rtmp)) {
            return Err(TwirpError::unimplemented("streams are sent by RTMP only"));
        }
        urls.extend(output.urls.iter().cloned());
    }
    Ok(urls)
}

fn preset_of(preset: i32) -> Result<VideoSpec, TwirpError> {
    use pb::EncodingOptionsPreset as Preset;

    let (width, height, fps, kbps) = match Preset::try_from(preset) {
        Ok(Preset::H264720p30) => (1_280, 720, 30, 3_000),
        Ok(Preset::H264720p60) => (1_280, 720, 60, 4_500),
        Ok(Preset::H2641080p30) => (1_920, 1_080, 30, 4_500),
        Ok(Preset::H2641080p60) => (1_920, 1_080, 60, 6_000),
        Ok(Preset::PortraitH264720p30) => (720, 1_280, 30, 3_000),
        Ok(Preset::PortraitH264720p60) => (720, 1_280, 60, 4_500),
        Ok(Preset::PortraitH2641080p30) => (1_080, 1_920, 30, 4_500),
        Ok(Preset::PortraitH2641080p60) => (1_080, 1_920, 60, 6_000),
        Ok(Preset::Passthrough) | Err(_) => {
            return Err(TwirpError::unimplemented("this preset is not supported"));
        }
    };
    let bitrate = Bitrate::from_kbps(kbps);
    Ok(VideoSpec { width, height, fps, bitrate, ..VideoSpec::default() })
}

/// Video settings and audio bitrate; 0 selects LiveKit's default.
fn advanced(options: &pb::EncodingOptions) -> Result<(VideoSpec, Option<Bitrate>), TwirpError> {
    fn number<T: TryFrom<i32>>(number: i32, or: T) -> Result<T, TwirpError> {
        match number {
            0 => Ok(or),
            number => T::try_from(number)
                .map_err(|_| TwirpError::invalid("an encoding option is out of range")),
        }
    }
    let kbps =
        |kbps: i32| u64::try_from(kbps).ok().filter(|kbps| *kbps > 0).map(Bitrate::from_kbps);
    let every = Duration::try_from_secs_f64(options.key_frame_interval).unwrap_or_default();
    let video = VideoSpec {
        width: number(options.width, 1_920)?,
        height: number(options.height, 1_080)?,
        fps: number(options.framerate, 30)?,
        bitrate: kbps(options.video_bitrate).unwrap_or(Bitrate::from_kbps(4_500)),
        keyframe_every: if every.is_zero() { Duration::from_secs(4) } else { every },
        ..VideoSpec::default()
    };
    Ok((video, kbps(options.audio_bitrate)))
}
