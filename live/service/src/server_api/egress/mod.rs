//! Twirp `Egress` service.
//!
//! Codemap: `request` the four kinds of request in one form; `spec` from that to a spec, with its
//! `encoding`, its `exports` or plain `file`, and its `webhooks`; `auto` automatic egress; `web`
//! pages; `unified` the request that stands for all others.

mod auto;
mod encoding;
mod exports;
mod file;
mod request;
mod spec;
mod unified;
mod web;
mod webhooks;

use cluster_http::{
    Error,
    twirp::{Call, Outcome, TwirpError, room_name},
};
use livekit_protocol as pb;
use proto::{
    egress::{Egress, EgressSpec, Target, command::StreamNaming},
    error::ErrorCode,
    id::RoomName,
};
use rooms_signal::livekit::egress;

use self::{request::EgressRequest, spec::SpecReader};
use super::Rpc;
use crate::routes::egress_id;

impl Rpc<'_> {
    /// Reads the body for the call's method, and does it.
    pub(super) async fn call_egress(&self) -> Outcome {
        let Call { method, form, body, .. } = *self.call;
        match method {
            "StartRoomCompositeEgress" => self.start(request::composite(&form.read(body)?)?).await,
            "StartParticipantEgress" => self.start(request::participant(&form.read(body)?)?).await,
            "StartTrackCompositeEgress" => self.start(request::tracks(&form.read(body)?)?).await,
            "StartTrackEgress" => self.start(request::track(&form.read(body)?)?).await,
            "UpdateLayout" => self.update_layout(form.read(body)?).await,
            "UpdateStream" => self.update_stream(form.read(body)?).await,
            "ListEgress" => self.list_egress(form.read(body)?).await,
            "StopEgress" => self.stop_egress(form.read(body)?).await,
            "StartWebEgress" => self.start_web_egress(form.read(body)?).await,
            "StartEgress" => self.start_unified(form.read(body)?).await,
            "UpdateEgress" => Err(TwirpError::unimplemented(
                "UpdateEgress is not supported; UpdateLayout and UpdateStream are",
            )),
            _ => Err(TwirpError::bad_route("there is no such method")),
        }
    }

    async fn start(&self, request: EgressRequest<'_>) -> Outcome {
        let room = room_name(request.room)?;
        self.caller.require_egress(&room)?;
        let id = egress_id(rand::random());
        let is_back_end = self.caller.grant.room.is_none();
        let reader = SpecReader { state: self.api, api_key: &self.caller.key, is_back_end };
        let spec = reader.read(&request).await?;
        let only_records = spec.recording.is_some() && spec.targets.is_empty();
        // Each has a stream of its own: callers run several for one room.
        let is_on_air = !only_records && !spec.ends_with_room();
        let stream = StreamNaming::Exactly(self.api.stream_name(&room, is_on_air));
        let egress = self.api.start_egress(&self.caller, id, room, stream, spec).await?;
        self.form.write(&self.egress_info(&egress))
    }

    async fn update_layout(&self, request: pb::UpdateLayoutRequest) -> Outcome {
        let layout = egress::layout(&request.layout).ok_or_else(no_layout)?;
        let egress = self.running(&request.egress_id)?;
        if egress.spec.selection.is_some() {
            return Err(TwirpError::invalid("egress_id: only a room composite has a layout"));
        }
        let change = |spec: &mut EgressSpec| {
            spec.layout = layout.clone();
            Ok(())
        };
        let egress = self.api.update_egress_spec(&self.caller, egress, None, change).await?;
        self.form.write(&self.egress_info(&egress))
    }

    async fn update_stream(&self, request: pb::UpdateStreamRequest) -> Outcome {
        if !request.add_destinations.is_empty() {
            let message = "add_destinations is not supported; use add_output_urls";
            return Err(TwirpError::unimplemented(message));
        }
        if let Some(web) = self.web_egresses_with(&request.egress_id)? {
            return self.form.write(&web.update_stream(&self.caller.key, request).await?);
        }
        let egress = self.running(&request.egress_id)?;
        let (add, remove) = (&request.add_output_urls, &request.remove_output_urls);
        let targets = self.api.open_targets(&egress.spec.targets);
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
        let egress = self.api.update_egress_spec(&self.caller, egress, None, change).await?;
        self.form.write(&self.egress_info(&egress))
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
        let egresses = self.api.egresses_for(&self.caller, room.as_ref());
        let is_meant = |egress: &&Egress| {
            let id = &request.egress_id;
            let is_active = egress.runs() || egress.awaits_export();
            (id.is_empty() || egress.id.as_str() == id) && (!request.active || is_active)
        };
        let meant = egresses.iter().filter(is_meant);
        let mut items: Vec<_> = meant.map(|egress| self.egress_info(egress)).collect();
        if let Some(web) = self.web.as_deref().filter(|_| room.is_none()) {
            items.extend(web.list(&self.caller.key, &request).await?);
        }
        self.form.write(&pb::ListEgressResponse { items, next_page_token: None })
    }

    async fn stop_egress(&self, request: pb::StopEgressRequest) -> Outcome {
        if let Some(web) = self.web_egresses_with(&request.egress_id)? {
            return self.form.write(&web.stop(&self.caller.key, &request.egress_id).await?);
        }
        let egress = self.running(&request.egress_id)?;
        let stopped = self.api.stop_egress(egress.id).await?;
        self.form.write(&self.egress_info(&stopped))
    }

    fn egress_info(&self, egress: &Egress) -> pb::EgressInfo {
        egress::info(egress, self.api.log.state().room_sid_of_egress(egress))
    }

    /// An egress that runs, if the token is good for its room.
    fn running(&self, id: &str) -> Result<Egress, TwirpError> {
        let caller = &self.caller;
        if !caller.grant.room_record && !caller.grant.room_admin {
            return Err(Error::GrantMissing("roomRecord").into());
        }
        let egresses = self.api.egresses_for(caller, caller.grant.room.as_ref());
        let egress = egresses.into_iter().find(|egress| egress.id.as_str() == id);
        let egress = egress.ok_or_else(|| Error::from(ErrorCode::MixNotFound))?;
        caller.require_egress(&egress.room)?;
        if egress.runs() { Ok(egress) } else { Err(Error::from(ErrorCode::MixEnded).into()) }
    }
}

fn no_layout() -> TwirpError {
    TwirpError::invalid("layout is none of grid, speaker and single-speaker")
}
