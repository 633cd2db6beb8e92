//! The exchange of offers and ICE fragments over HTTP, which the sessions of rooms and of live
//! streams share.

use std::borrow::Cow;

use axum::{
    extract::Request,
    http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header},
    middleware::map_response,
    response::{IntoResponse, Response},
    routing::MethodRouter,
};
use cluster_http::{Error, body};
use percent_encoding::percent_decode_str;
use proto::{
    error::{ErrorCode, NodeError},
    media::Codec,
};
use rooms_signal::whip::{
    offer::{Direction, OFFER_BYTES_MAX, Offer, SdpError, parse_offer},
    sdpfrag::{FRAGMENT_BYTES_MAX, Fragment, parse_fragment},
};

/// The media type of offers and answers.
pub(super) const SDP: &str = "application/sdp";
/// The media type of trickled fragments.
pub(super) const SDP_FRAGMENT: &str = "application/trickle-ice-sdpfrag";
/// What may be posted to an endpoint (W3C LDP 7.1, as RFC 9725 asks for).
const ACCEPT_POST: HeaderName = HeaderName::from_static("accept-post");
/// What may be patched into a session (RFC 5789 3.1).
const ACCEPT_PATCH: HeaderName = HeaderName::from_static("accept-patch");

/// The direction of media.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MediaDirection {
    /// Into the room.
    Whip,
    /// Out of the room.
    Whep,
}

/// Adds to a `POST` handler what every endpoint has: `GET`, and the header `Accept-Post`.
pub fn endpoint<S: Clone + Send + Sync + 'static>(offers: MethodRouter<S>) -> MethodRouter<S> {
    offers.get(describe_endpoint).layer(map_response(accept_offers))
}

/// Adds `Accept-Post`, also for requests with another method.
async fn accept_offers(mut response: Response) -> Response {
    response.headers_mut().insert(ACCEPT_POST, HeaderValue::from_static(SDP));
    response
}

/// Answers a `GET` of an endpoint without content (RFC 9725 4.1). Players recognise a WHEP endpoint
/// by the media type.
async fn describe_endpoint() -> Response {
    let kind = [(header::CONTENT_TYPE, HeaderValue::from_static(SDP))];
    (StatusCode::NO_CONTENT, kind).into_response()
}

/// The endpoint in a request's path, such as `whep/live`, and the decoded name behind it.
pub fn endpoint_and_name(request: &Request) -> Option<(&str, Cow<'_, str>)> {
    let (endpoint, name) = request.uri().path().trim_matches('/').rsplit_once('/')?;
    Some((endpoint, percent_decode_str(name).decode_utf8().ok()?))
}

/// A `POST` to an endpoint.
pub struct OfferRequest {
    /// The endpoint's path, below which the session gets its own.
    pub resource: String,
    /// The offer as it came.
    pub offer: String,
    /// Its usable sections.
    pub parsed: Offer,
}

impl OfferRequest {
    /// Reads it, for a node that has these `codecs`.
    ///
    /// # Errors
    /// The body is no offer, or none of its sections can be used.
    pub async fn read(
        request: Request,
        direction: MediaDirection,
        codecs: &[Codec],
    ) -> Result<Self, Error> {
        require_media_type(request.headers(), SDP)?;
        let resource = request.uri().path().trim_end_matches('/').to_owned();
        let body = read_body(request, OFFER_BYTES_MAX).await?;
        let parsed = prune_offer(direction, parse_offer(&body).map_err(malformed)?, codecs)?;
        // Cannot fail: the parser has accepted the body as text.
        let offer = String::from_utf8(body).map_err(|_| Error::Internal)?;
        Ok(Self { resource, offer, parsed })
    }
}

/// Refuses a viewer's unusable offer with 422, where a publisher's gets 406. In WHEP, 406 promises
/// a counter-offer (draft-ietf-wish-whep), and we make none.
pub fn whep_error(error: Error) -> Error {
    match error {
        Error::Refused(refusal) if refusal.code == ErrorCode::SdpUnacceptable => {
            Error::OfferUnusable(refusal.message)
        }
        error => error,
    }
}

/// What a fragment did.
#[derive(Debug)]
pub enum PatchOutcome {
    /// It added candidates.
    Trickled,
    /// It restarted ICE, and the client gets our new fragment.
    Restarted { fragment: String, etag: String },
}

/// A `PATCH`: ICE candidates or new ICE credentials, and the ETag that the client expects.
pub struct TrickleRequest {
    /// Its body.
    pub fragment: Fragment,
    /// Its header `If-Match`.
    pub if_match: Option<String>,
}

impl TrickleRequest {
    /// Reads it.
    ///
    /// # Errors
    /// The body is no fragment.
    pub async fn read(request: Request) -> Result<Self, Error> {
        require_media_type(request.headers(), SDP_FRAGMENT)?;
        let if_match = request.headers().get(header::IF_MATCH);
        let if_match = if_match.and_then(|value| value.to_str().ok()).map(str::to_owned);
        let body = read_body(request, FRAGMENT_BYTES_MAX).await?;
        Ok(Self { fragment: parse_fragment(&body).map_err(malformed)?, if_match })
    }
}

impl PatchOutcome {
    /// The response to the `PATCH`.
    ///
    /// # Errors
    /// The ETag is no header value.
    pub fn respond(self) -> Result<Response, Error> {
        match self {
            Self::Trickled => Ok(StatusCode::NO_CONTENT.into_response()),
            Self::Restarted { fragment, etag } => {
                let kind = HeaderValue::from_static(SDP_FRAGMENT);
                let headers = [(header::CONTENT_TYPE, kind), (header::ETAG, header_value(&etag)?)];
                Ok((headers, fragment).into_response())
            }
        }
    }
}

/// The 201 for a new session. `links` are the `Link` headers that name STUN and TURN servers.
///
/// # Errors
/// The path or the ETag is no header value.
pub fn created(
    links: HeaderMap,
    resource: &str,
    etag: &str,
    answer: String,
) -> Result<Response, Error> {
    let headers = [
        (header::CONTENT_TYPE, HeaderValue::from_static(SDP)),
        (header::LOCATION, header_value(resource)?),
        (header::ETAG, header_value(etag)?),
        (ACCEPT_PATCH, HeaderValue::from_static(SDP_FRAGMENT)),
    ];
    Ok((StatusCode::CREATED, headers, links, answer).into_response())
}

/// Checks a fragment against the current ICE session's ufrag and ETag. Returns the new ufrag and
/// password for an ICE restart, or `None` if it only trickles candidates.
///
/// # Errors
/// The fragment is for another ICE session, or a restart lacks `If-Match`.
pub fn restart_credentials(
    fragment: &Fragment,
    if_match: Option<&str>,
    (ufrag, etag): (Option<&str>, &str),
) -> Result<Option<(String, String)>, Error> {
    let restart = fragment.restarts(ufrag);
    match if_match {
        None if restart => return Err(Error::PreconditionMissing),
        None | Some("*") => {}
        Some(tags) if tags.split(',').any(|tag| tag.trim() == etag) => {}
        Some(_) => return Err(precondition_failed()),
    }
    match (&fragment.ufrag, &fragment.pwd) {
        (Some(ufrag), Some(pwd)) if restart => Ok(Some((ufrag.clone(), pwd.clone()))),
        // Candidates of an ICE session that is over, or of one that was never announced.
        (Some(theirs), _) if ufrag.is_some_and(|ours| ours != theirs) => Err(precondition_failed()),
        _ => Ok(None),
    }
}

/// A fragment is meant for an ICE session that is over.
fn precondition_failed() -> Error {
    let message = "the entity tag or user name fragment is not of the current ICE session";
    NodeError::new(ErrorCode::PreconditionFailed, message).into()
}

/// Keeps the offer's media sections that have the right direction and one of `codecs`. The offer is
/// refused only if none is left.
fn prune_offer(
    direction: MediaDirection,
    mut offer: Offer,
    codecs: &[Codec],
) -> Result<Offer, Error> {
    let (fits, message): (fn(Direction) -> bool, _) = match direction {
        MediaDirection::Whip => {
            (Direction::sends, "the offer sends nothing: WHIP needs sendonly audio or video")
        }
        MediaDirection::Whep => {
            (Direction::receives, "the offer receives nothing: WHEP needs recvonly audio or video")
        }
    };
    offer.sections.retain(|section| fits(section.direction));
    if offer.sections.is_empty() {
        return Err(unacceptable(message));
    }

    offer.sections.retain(|section| section.codecs.iter().any(|codec| codecs.contains(codec)));
    if offer.sections.is_empty() {
        let names = codecs.iter().filter(|codec| **codec != Codec::OpusRed).map(|c| c.mime());
        let names = names.collect::<Vec<_>>().join(", ");
        let message = format!("the offer has none of the codecs of this node: {names}");
        return Err(unacceptable(&message));
    }
    Ok(offer)
}

/// The refusal of an offer that cannot be used.
pub fn unacceptable(message: &str) -> Error {
    NodeError::new(ErrorCode::SdpUnacceptable, message).into()
}

fn require_media_type(headers: &HeaderMap, wanted: &'static str) -> Result<(), Error> {
    let content_type = headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok());
    let essence = content_type.unwrap_or_default().split(';').next().unwrap_or_default().trim();
    if essence.eq_ignore_ascii_case(wanted) { Ok(()) } else { Err(Error::MediaType(wanted)) }
}

async fn read_body(request: Request, limit: usize) -> Result<Vec<u8>, Error> {
    let body = body::read(request.into_body(), limit).await;
    body.map(Into::into).map_err(|body::TooLarge| Error::TooLarge { limit })
}

fn malformed(error: SdpError) -> Error {
    NodeError::new(ErrorCode::SdpMalformed, error).into()
}

pub(super) fn header_value(text: &str) -> Result<HeaderValue, Error> {
    HeaderValue::from_str(text).map_err(|_| Error::Internal)
}
