//! LiveKit's web egress: a page recording under other names.

use live_service::web_egress::{Answer, WebEgress, WebEgresses};
use livekit_protocol as pb;
use media_library::api::{id, invalid};
use media_model::{FieldError, asset::NewAsset, unit::Seconds};
use platform_auth::Claims;
use proto::{error::ErrorCode, unit::Bitrate};

use crate::pages::{
    ID_PREFIX, NewPageRecording, PageAction, PageState,
    egress_info::info,
    host::{Call, Host},
    job::Row,
};

impl WebEgresses for Host {
    fn is_own(&self, id: &str) -> bool {
        id.split_once('_').is_some_and(|(prefix, _)| prefix == ID_PREFIX)
    }

    fn start<'a>(&'a self, caller: &'a Claims, egress: WebEgress) -> Answer<'a, pb::EgressInfo> {
        Box::pin(async move {
            if egress.filepath.is_none() && egress.stream_urls.is_empty() {
                return Err(invalid(FieldError::new("output", "a file or a stream is needed")));
            }
            let time = self.context.now().to_string().replace(':', "");
            let name = file_name(egress.filepath.as_deref(), time.get(..17).unwrap_or_default());
            let (scope, id) = (self.context.scope(&caller.key), id::random(ID_PREFIX));
            let request = request(egress, name.clone());
            Ok(info(&self.create(caller, &scope, &id, request, Some(name)).await?.0))
        })
    }

    fn update_stream<'a>(
        &'a self,
        key: &'a str,
        request: pb::UpdateStreamRequest,
    ) -> Answer<'a, pb::EgressInfo> {
        let (add, remove) = (request.add_output_urls, request.remove_output_urls);
        Box::pin(async move {
            self.change_egress(key, &request.egress_id, Call::UpdatePushes { add, remove }).await
        })
    }

    fn stop<'a>(&'a self, key: &'a str, id: &'a str) -> Answer<'a, pb::EgressInfo> {
        Box::pin(self.change_egress(key, id, Call::Act(PageAction::Stop)))
    }

    fn list<'a>(
        &'a self,
        key: &'a str,
        request: &'a pb::ListEgressRequest,
    ) -> Answer<'a, Vec<pb::EgressInfo>> {
        let is_meant = |row: &Row| {
            let is_over = matches!(row.page.state, PageState::Done | PageState::Failed);
            let is_named = request.egress_id.is_empty() || request.egress_id == row.page.id;
            row.egress.is_some() && is_named && !(request.active && is_over)
        };
        Box::pin(async move {
            // As for other egresses, the list is this node's, and needs no quorum.
            let mut rows = self.rows(&self.context.scope(key));
            rows.retain(is_meant);
            Ok(self.all_current(rows).await.iter().rev().map(info).collect())
        })
    }
}

impl Host {
    async fn change_egress(
        &self,
        key: &str,
        id: &str,
        call: Call,
    ) -> Result<pb::EgressInfo, media_library::api::Error> {
        let scope = self.context.scope(key);
        let row = self.find(&scope, id).await?;
        match row.egress {
            None => Err(ErrorCode::MixNotFound.into()),
            Some(_) if row.page.state.has_ended() => Err(ErrorCode::MixEnded.into()),
            Some(_) => Ok(info(&self.change(&scope, id, call).await?)),
        }
    }
}

fn request(egress: WebEgress, name: String) -> NewPageRecording {
    let kbps = |rate: Bitrate| u32::try_from(rate.as_bps() / 1_000).unwrap_or(u32::MAX);
    NewPageRecording {
        url: egress.url,
        width: Some(egress.video.width.into()),
        height: Some(egress.video.height.into()),
        frame_rate: Some(egress.video.fps.into()),
        video_bitrate_kbps: Some(kbps(egress.video.bitrate)),
        audio_bitrate_kbps: egress.audio_bitrate.map(kbps),
        key_frame_interval: Some(Seconds(egress.video.keyframe_every.as_secs_f64())),
        manual_start: egress.awaits_start_signal,
        asset: NewAsset { name, ..NewAsset::default() },
        push: egress.stream_urls,
        live_only: egress.filepath.is_none(),
        ..NewPageRecording::default()
    }
}

/// The name of the asset for a path with LiveKit's variables.
fn file_name(path: Option<&str>, time: &str) -> String {
    let Some(path) = path else { return String::new() };
    let usual = if path.is_empty() || path.ends_with('/') { "web-{time}" } else { "" };
    let name = format!("{}{usual}.mp4", path.strip_suffix(".mp4").unwrap_or(path));
    name.replace("{time}", time).replace("{utc}", &time.replace(['-', 'T'], ""))
}
