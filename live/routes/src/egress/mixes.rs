//! Endpoints of streams that are mixed from other streams: `/v1/streams/{stream}/mix`.

use axum::{Json, extract::State};
use im_core::wire::{
    normalise::{self, Transport},
    pb,
};
use platform_http::{
    Error,
    rest::{Endpoints, Operation, PathParameters},
};
use proto::{
    egress::{Egress, EgressSpec},
    error::{ErrorCode, NodeError},
    id::StreamName,
    ingress::{Ingress, State as IngressState},
};
use state_streams::mixes::{self, Mix, MixAction, MixCommand, MixInput, Mixes};

use super::{images, spec};
use crate::{
    GatewayState,
    api::egress::{egress_id, minted},
    rest::request::RestRequest,
};

const PATH: &str = "/v1/streams/{stream}/mix";

const SET: Operation = Operation::new(
    ("PUT", PATH),
    Some("StreamMixSpec"),
    "StreamMix",
    "Mixes several streams into this one, or changes its mix; absent fields are unchanged. Needs roomRecord for all rooms.",
);
const SHOW: Operation = Operation::new(
    ("GET", PATH),
    None,
    "StreamMix",
    "Returns the mix of a stream, with the state of each input.",
);
const END: Operation =
    Operation::new(("DELETE", PATH), None, "Done", "Ends a mix, and removes all its parts.");

pub(super) fn endpoints(endpoints: Endpoints<GatewayState>) -> Endpoints<GatewayState> {
    endpoints.route(SHOW, show).route(SET, set).route(END, end)
}

async fn set(
    State(api): State<GatewayState>,
    PathParameters(stream): PathParameters<StreamName>,
    request: RestRequest,
) -> Result<Json<pb::StreamMix>, Error> {
    request.caller.require_record_all()?;
    if api.config.live.is_mixing_disabled {
        return Err(ErrorCode::LiveDisabled.into());
    }
    let pb::StreamMixSpec { inputs, output } = request.body()?;
    let running = find(&api, &stream).await?;
    let before = running.as_ref().map(|(_, egress)| api.open_targets(&egress.spec.targets));
    let before = before.unwrap_or_default();
    let present = running.as_ref().map(|(_, egress)| EgressSpec {
        targets: before.iter().map(|target| target.plain.clone()).collect(),
        ..egress.spec.clone()
    });
    let output = output.unwrap_or_default();
    let mut spec = Box::new(read_output(&api, &request, &output, present).await?);

    let input =
        |given: pb::StreamMixInputSpec| MixInput { stream: given.stream.into(), name: given.name };
    let has_inputs = request.fields.get("inputs").is_some_and(serde_json::Value::is_array);
    let inputs = match &running {
        Some((mix, _)) if !has_inputs => mix.inputs.clone(),
        _ => inputs.into_iter().map(input).collect(),
    };

    let account = request.caller.key.clone();
    spec.targets = api.store_targets(&account, &spec.targets, &before).await?;

    let (egress, action) = if let Some((_, egress)) = running {
        (egress.id, MixAction::Update { inputs, spec })
    } else {
        api.check_unpublished(&stream).await?;
        let quota = api.config.live.quota;
        let room_sid = minted("RM_", &rand::random::<[u8; 12]>()).into();
        (egress_id(rand::random()), MixAction::Start { inputs, spec, account, quota, room_sid })
    };
    let mix = api.submit::<Mixes>(&MixCommand { stream, egress, action }).await?;
    let egress = api.log.state().egresses.egress(&mix.egress).cloned().ok_or(Error::NotFound)?;
    Ok(Json(to_wire(&api, &request, &mix, &egress)))
}

async fn show(
    State(api): State<GatewayState>,
    PathParameters(stream): PathParameters<StreamName>,
    request: RestRequest,
) -> Result<Json<pb::StreamMix>, Error> {
    request.caller.require_record_all()?;
    let (mix, egress) = find(&api, &stream).await?.ok_or(Error::NotFound)?;
    Ok(Json(to_wire(&api, &request, &mix, &egress)))
}

async fn end(
    State(api): State<GatewayState>,
    PathParameters(stream): PathParameters<StreamName>,
    request: RestRequest,
) -> Result<Json<pb::Done>, Error> {
    request.caller.require_record_all()?;
    let (mix, _) = find(&api, &stream).await?.ok_or(Error::NotFound)?;
    api.submit::<Mixes>(&MixCommand { stream, egress: mix.egress, action: MixAction::End }).await?;
    Ok(Json(pb::Done {}))
}

/// The mix that makes a stream now, with its egress.
async fn find(api: &GatewayState, stream: &StreamName) -> Result<Option<(Mix, Egress)>, Error> {
    api.log.linearizable().await?;
    let stream = stream.clone();
    let Some(mix) = api.log.read(move |rows| mixes::of_stream(rows, &stream)).await? else {
        return Ok(None);
    };
    let egress = api.log.state().egresses.egress(&mix.egress).cloned();
    Ok(egress.filter(Egress::runs).map(|egress| (mix, egress)))
}

/// The spec of the egress: the present one or the defaults, and what `output` says.
async fn read_output(
    api: &GatewayState,
    request: &RestRequest,
    given: &pb::BypassSpec,
    present: Option<EgressSpec>,
) -> Result<EgressSpec, Error> {
    if given.stream.is_some() {
        return Err(Error::Malformed("output.stream: the path names the stream"));
    }
    if given.on_air == Some(false) {
        return Err(Error::Malformed("output.onAir: a mix is always on air"));
    }
    let fields = request.fields.get("output").and_then(serde_json::Value::as_object);
    let mut fields = fields.cloned().unwrap_or_default();
    normalise::rename("BypassSpec", &mut fields);

    // A setting in the wrong place would silently leave the costly defaults.
    let ignored = normalise::normalise_fields("BypassSpec", &mut fields.clone(), Transport::Rest);
    if let Some(key) = ignored.map_err(Error::Field)?.first() {
        let message = format!("output: there is no field {key} in that place");
        return Err(NodeError::new(ErrorCode::MalformedRequest, message).into());
    }

    let mut spec = present.unwrap_or_else(|| {
        let mut spec = EgressSpec::default();
        spec::begin(&mut spec, given);
        spec
    });
    spec::apply(&mut spec, given, &fields)?;
    images::check(&api.config.live.images, given).await?;
    Ok(spec)
}

fn to_wire(api: &GatewayState, request: &RestRequest, mix: &Mix, egress: &Egress) -> pb::StreamMix {
    let state = api.log.state();
    let input =
        |input: &MixInput| input_to_wire(input, state.ingresses.ingress(&mix.ingress_of(input)));
    pb::StreamMix {
        stream: mix.stream.to_string(),
        inputs: mix.inputs.iter().map(input).collect(),
        output: Some(spec::to_wire(
            egress,
            api.playback(&request.caller, &request.parts.headers, &mix.stream),
        )),
    }
}

fn input_to_wire(input: &MixInput, ingress: Option<&Ingress>) -> pb::StreamMixInput {
    let (state, fault) = match ingress.map(|ingress| &ingress.state) {
        Some(IngressState::Waiting | IngressState::Complete) => ("waiting", String::new()),
        Some(IngressState::Live { .. }) => ("live", String::new()),
        Some(IngressState::Failed(fault)) => ("failed", fault.to_string()),
        None => ("failed", "its ingress was deleted: repeat the PUT".to_owned()),
    };
    pb::StreamMixInput {
        stream: input.stream.to_string(),
        name: input.name.clone(),
        state: state.to_owned(),
        fault,
    }
}
