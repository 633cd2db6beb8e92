//! Receipts and replies that HTTP carriers send to any node.

use axum::{
    body::to_bytes,
    extract::State,
    http::header::CONTENT_TYPE,
    response::{IntoResponse as _, Response},
};
use cluster_http::{
    Error,
    endpoint::{Anonymous, ApiRequest, Content, Endpoint, Endpoints, PathParameters, Unread},
};
use im_core::wire::pb;
use platform_http::protojson::ProtoJson;
use proto::error::{ErrorCode, NodeError};
use state_chat::sms::SmsCommand;

use crate::{
    carriers::{CallbackError, CallbackRequest, Protocol, Report},
    sms::{Sms, reports},
};

const PATH: &str = "/v1/sms/carriers/{name}/callback";
const BODY_BYTES_MAX: usize = 1 << 20;
/// Most reports in one command.
const REPORTS_MAX: usize = 256;

const fn endpoint(method: &'static str) -> Endpoint<Anonymous> {
    let right = Anonymous::proof_in_handler("the carrier's secret");
    let summary = "Takes a carrier's receipts and replies, in its format and with its secret.";
    Endpoint::new(method, PATH, right, summary)
        .errors(&[ErrorCode::SmsNotConfigured, ErrorCode::NotFound])
        .returns(Content::Message(<pb::Done as pb::Json>::NAME))
}

pub(super) fn endpoints() -> Endpoints<Sms> {
    Endpoints::default().serve(endpoint("GET"), receive).serve(endpoint("POST"), receive)
}

async fn receive(
    State(sms): State<Sms>,
    PathParameters(name): PathParameters<String>,
    request: ApiRequest<Anonymous, Unread>,
) -> Result<Response, Error> {
    let setup = sms.setup()?;
    let (parts, body) = request.into_http().into_parts();
    let carrier = setup.carrier(&name).ok_or(Error::NotFound)?;
    let body = to_bytes(body, BODY_BYTES_MAX).await;
    let body = body.map_err(|_| Error::TooLarge { limit: BODY_BYTES_MAX })?;
    let signature = parts.headers.get(CallbackRequest::SIGNATURE_HEADER);
    let signature = signature.and_then(|value| value.to_str().ok()).unwrap_or_default();
    let query = parts.uri.query().unwrap_or_default();
    let told = carrier.parse_callback(&CallbackRequest { query, body: &body, signature });
    let received = told.map_err(refusal)?;
    let is_reply = received.iter().any(|report| matches!(report, Report::Inbound(_)));
    let reports: Vec<_> =
        received.into_iter().flat_map(|it| reports::of_carrier(&setup, &name, it)).collect();
    for reports in reports.chunks(REPORTS_MAX) {
        sms.submit(&SmsCommand::Record(reports.to_vec())).await?;
    }

    // These two pass the response on to the phone, so it must say that there is nothing to send.
    Ok(match carrier.protocol() {
        Protocol::Twilio if is_reply => {
            ([(CONTENT_TYPE, "text/xml")], "<Response/>").into_response()
        }
        Protocol::Kannel if is_reply => ([(CONTENT_TYPE, "text/plain")], "").into_response(),
        _ => ProtoJson(pb::Done {}).into_response(),
    })
}

fn refusal(error: CallbackError) -> NodeError {
    let is_forged = matches!(error, CallbackError::Forged);
    NodeError::new(
        if is_forged { ErrorCode::TokenForged } else { ErrorCode::MalformedRequest },
        error,
    )
}
