//! Endpoints of streams that are mixed from other streams: `/v1/streams/{stream}/mix`.

use axum::{extract::State, http::request::Parts};
use cluster_http::{
    Caller, Error, Provenance,
    endpoint::{ApiCaller, ApiRequest, Endpoint, Endpoints, PathParameters},
};
use platform_http::protojson::{
    ProtoJson,
    normalise::{self, Transport},
    pb,
    pb::Json as _,
};
use proto::{
    egress::{Egress, EgressSpec},
    error::{ErrorCode, NodeError},
    id::StreamName,
    ingress::{Ingress, State as IngressState},
};
use serde_json::{Map, Value};
use state_streams::mixes::{Mix, MixAction, MixInput};

use super::{images, spec};
use crate::routes::{LiveApi, api::egress::egress_id};

const PATH: &str = "/v1/streams/{stream}/mix";

const SET: Endpoint<ApiCaller> = Endpoint::put(
    PATH,
    ApiCaller::RECORD_ALL,
    "Mixes several streams into this one, or changes its mix. Absent fields are unchanged, also \
     within `output`.",
)
.names_in_handler()
.errors(&[
    ErrorCode::LiveDisabled,
    ErrorCode::MixSpecInvalid,
    ErrorCode::StreamBusy,
    ErrorCode::TooManyMixes,
]);
const SHOW: Endpoint<ApiCaller> = Endpoint::get(
    PATH,
    ApiCaller::RECORD_ALL,
    "Returns the mix of a stream, with the state of each input. An input is `waiting`, `live` or \
     `failed`. `output` is the egress, with its playback URLs.",
)
.names_in_path()
.errors(&[ErrorCode::NotFound]);
const END: Endpoint<ApiCaller> =
    Endpoint::delete(PATH, ApiCaller::RECORD_ALL, "Ends a mix, and removes all its parts.")
        .names_in_path()
        .errors(&[ErrorCode::NotFound]);

pub(super) fn endpoints(endpoints: Endpoints<LiveApi>) -> Endpoints<LiveApi> {
    endpoints.serve(SHOW, show).serve(SET, set).serve(END, end)
}

async fn set(
    State(api): State<LiveApi>,
    PathParameters(stream): PathParameters<StreamName>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::StreamMixSpec>>,
) -> Result<ProtoJson<pb::StreamMix>, Error> {
    api.config.require_mixer()?;
    let pb::StreamMixSpec { inputs, output } = request.body()?;
    inputs.iter().try_for_each(|input| request.caller.reach().require(&input.stream))?;
    let running = api.find_mix(&stream).await?;
    let before = running.as_ref().map(|(_, egress)| api.open_targets(&egress.spec.targets));
    let before = before.unwrap_or_default();
    let present = running.as_ref().map(|(_, egress)| EgressSpec {
        targets: before.iter().map(|target| target.plain.clone()).collect(),
        ..egress.spec.clone()
    });
    let output = output.unwrap_or_default();
    let mut spec = Box::new(read_output(&api, &stream, &request.fields, &output, present).await?);

    let input =
        |given: pb::StreamMixInputSpec| MixInput { stream: given.stream.into(), name: given.name };
    let has_inputs = request.fields.get("inputs").is_some_and(Value::is_array);
    let inputs = match &running {
        Some((mix, _)) if !has_inputs => mix.inputs.clone(),
        _ => inputs.into_iter().map(input).collect(),
    };

    let account = request.caller.key.clone();
    spec.targets = api.store_targets(&account, &spec.targets, &before).await?;

    let provenance = api.authenticator.provenance(&request.caller);
    let mix = match running {
        Some((_, egress)) => {
            api.change_mix(&provenance, &egress, MixAction::Update { inputs, spec }).await?
        }
        None => {
            api.start_mix(&provenance, account, egress_id(rand::random()), stream, inputs, spec)
                .await?
        }
    };
    let egress = api.log.state().egresses.egress(&mix.egress).cloned().ok_or(Error::NotFound)?;
    Ok(ProtoJson(to_wire(&api, &request.caller, &request.parts, &mix, &egress)))
}

async fn show(
    State(api): State<LiveApi>,
    PathParameters(stream): PathParameters<StreamName>,
    request: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::StreamMix>, Error> {
    let (mix, egress) = api.find_mix(&stream).await?.ok_or(Error::NotFound)?;
    Ok(ProtoJson(to_wire(&api, &request.caller, &request.parts, &mix, &egress)))
}

async fn end(
    State(api): State<LiveApi>,
    PathParameters(stream): PathParameters<StreamName>,
    _: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::Done>, Error> {
    let (_, egress) = api.find_mix(&stream).await?.ok_or(Error::NotFound)?;
    api.change_mix(&Provenance::default(), &egress, MixAction::End).await?;
    Ok(ProtoJson(pb::Done {}))
}

/// The spec of the egress: the present one or the defaults, and what `output` says.
async fn read_output(
    api: &LiveApi,
    stream: &StreamName,
    body: &Map<String, Value>,
    given: &pb::BypassSpec,
    present: Option<EgressSpec>,
) -> Result<EgressSpec, Error> {
    if given.stream.is_some() {
        return Err(Error::Malformed("output.stream: the path names the stream"));
    }
    if given.on_air == Some(false) {
        return Err(Error::Malformed("output.onAir: a mix is always on air"));
    }
    let fields = body.get("output").and_then(Value::as_object);
    let mut fields = fields.cloned().unwrap_or_default();
    normalise::rename(pb::BypassSpec::shape(), &mut fields);

    // A setting in the wrong place would silently leave the costly defaults.
    let ignored =
        normalise::normalise_fields(pb::BypassSpec::shape(), &mut fields.clone(), Transport::Rest);
    if let Some(key) = ignored.map_err(Error::Field)?.first() {
        let message = format!("output: there is no field {key} in that place");
        return Err(NodeError::new(ErrorCode::MalformedRequest, message).into());
    }

    let mut spec = match present {
        Some(spec) => spec,
        None => spec::defaults(given, api.video_of_show(stream.as_str()).await?.as_ref()),
    };
    spec::apply(&mut spec, given, &fields)?;
    images::check(&api.config.images, given).await?;
    Ok(spec)
}

fn to_wire(
    api: &LiveApi,
    caller: &Caller,
    parts: &Parts,
    mix: &Mix,
    egress: &Egress,
) -> pb::StreamMix {
    let state = api.log.state();
    let input =
        |input: &MixInput| input_to_wire(input, state.ingresses.ingress(&mix.ingress_of(input)));
    pb::StreamMix {
        stream: mix.stream.to_string(),
        inputs: mix.inputs.iter().map(input).collect(),
        output: Some(spec::to_wire(egress, api.playback(caller, &parts.headers, &mix.stream))),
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
