//! WHIP and WHEP endpoints of live streams.
//!
//! Publishers and viewers are not room participants. They are admitted as by the stream's other
//! protocols; after that the secret resource id is enough.

use std::{collections::BTreeMap, sync::Arc};

use axum::{
    extract::{Path, Request, State},
    http::{StatusCode, header},
    response::{IntoResponse, Response},
};
use cluster_http::{Error, client_address};
use live_core::name_rules::ClientApp;
use parking_lot::{Mutex, MutexGuard};
use platform_runtime::spawn;
use proto::{
    error::{ErrorCode, Retry},
    id::{NodeId, StreamName},
    media::Codec,
};
use rooms_routes::whip::{
    MediaDirection, NOTHING_RETRY_AFTER, OfferRequest, PatchOutcome, TrickleRequest, created,
    mint_id, restart_credentials, unacceptable, whep_error,
};
use rooms_signal::{
    node_api::{NodeError, ViewerMessage},
    whip::{
        offer::{ice_of, is_refused, restarted},
        sdpfrag::write_fragment,
    },
};
use tokio::{
    sync::{mpsc, oneshot},
    time::{Instant, timeout},
};

use super::host::StreamHost;
use crate::stream_api::StreamClient;

/// Codecs of live streams, independent of those configured for rooms.
const CODECS: [Codec; 3] = [Codec::H264, Codec::Vp8, Codec::Opus];

/// The state of these endpoints.
#[derive(Clone)]
pub(super) struct LiveState {
    host: Arc<dyn StreamHost>,
    viewers: Arc<Viewers>,
}

/// All stream viewers and publishers on this server; the node limits how many there are.
#[derive(Debug, Default)]
struct Viewers(Mutex<BTreeMap<String, Arc<Viewer>>>);

/// A stream viewer or publisher.
#[derive(Debug)]
struct Viewer {
    messages: mpsc::Sender<ViewerMessage>,
    ice: tokio::sync::Mutex<Ice>,
    /// Dropped with the viewer, which cancels the wait for its end.
    _seat: oneshot::Sender<()>,
}

/// The current ICE session.
#[derive(Debug)]
struct Ice {
    offer: String,
    ufrag: Option<String>,
    generation: u32,
}

impl Ice {
    fn etag(&self) -> String {
        format!("\"ice-{}\"", self.generation)
    }
}

/// Begins to watch.
pub(super) async fn watch(
    State(state): State<LiveState>,
    Path(stream): Path<String>,
    request: Request,
) -> Result<Response, Error> {
    state.enter(MediaDirection::Whep, stream, request).await.map_err(whep_error)
}

/// Begins to send.
pub(super) async fn publish(
    State(state): State<LiveState>,
    Path(stream): Path<String>,
    request: Request,
) -> Result<Response, Error> {
    state.enter(MediaDirection::Whip, stream, request).await
}

impl LiveState {
    pub(super) fn new(host: Arc<dyn StreamHost>) -> Self {
        Self { host, viewers: Arc::default() }
    }

    async fn enter(
        &self,
        direction: MediaDirection,
        stream: String,
        request: Request,
    ) -> Result<Response, Error> {
        let host = &*self.host;
        host.check_open()?;
        let address = client_address::address(request.extensions());
        host.limiter().join(Instant::now(), address)?;
        let stream = StreamName::from(stream);
        let playback = host.playback().ok_or(ErrorCode::StreamNotFound)?;
        let text = |value: Option<&str>| value.unwrap_or_default().to_owned();
        let referer = request.headers().get(header::REFERER).map(|value| value.to_str().ok());
        let (query, referer) = (text(request.uri().query()), referer.map(text));
        let app = request.extensions().get().map(|ClientApp(app)| app.clone());
        let app = app.as_deref();
        let who = StreamClient { app, query: &query, referer: referer.as_deref(), address };
        if direction == MediaDirection::Whep && !playback.admits(&stream, &who) {
            return Err(ErrorCode::StreamDenied.into());
        }
        let OfferRequest { resource, offer, parsed } =
            OfferRequest::read(request, direction, &CODECS).await?;
        let messages = match direction {
            MediaDirection::Whep => playback.watch(&stream, &who).await.map_err(not_yet)?,
            MediaDirection::Whip => {
                let origin = host.origin().ok_or(Error::NotFound)?;
                origin.publish(&stream, &who).await?
            }
        };
        let answer = ask(host, &messages, offer.clone()).await?;
        if is_refused(&answer) {
            return Err(unacceptable("the offer has none of the codecs of this stream"));
        }
        let ice = Ice { offer, ufrag: parsed.ufrag, generation: 1 };
        let etag = ice.etag();
        let id = self.viewers.register(messages, ice, host.node());
        let links = host.ice_links()?;
        created(links, &format!("{resource}/{id}"), &etag, answer)
    }
}

/// A missing stream may start soon, and players honour `Retry-After`.
fn not_yet(refusal: NodeError) -> NodeError {
    match refusal.code {
        ErrorCode::StreamNotFound => {
            NodeError { retry: Retry::After(NOTHING_RETRY_AFTER), ..refusal }
        }
        _ => refusal,
    }
}

/// Takes candidates, or restarts ICE.
pub(super) async fn patch(
    State(state): State<LiveState>,
    Path((_, id)): Path<(String, String)>,
    request: Request,
) -> Result<Response, Error> {
    let viewer = state.viewers.lock().get(&id).cloned().ok_or(Error::NotFound)?;
    let TrickleRequest { fragment, if_match } = TrickleRequest::read(request).await?;
    let mut ice = viewer.ice.lock().await;
    let etag = ice.etag();
    let now = (ice.ufrag.as_deref(), etag.as_str());
    let Some((ufrag, pwd)) = restart_credentials(&fragment, if_match.as_deref(), now)? else {
        viewer.trickle(fragment.candidates).await?;
        return PatchOutcome::Trickled.respond();
    };
    let offer = restarted(&ice.offer, &ufrag, &pwd);
    let answer = ask(&*state.host, &viewer.messages, offer.clone()).await?;
    *ice = Ice { offer, ufrag: Some(ufrag), generation: ice.generation + 1 };
    viewer.trickle(fragment.candidates).await?;
    let fragment = write_fragment(&ice_of(&answer));
    PatchOutcome::Restarted { fragment, etag: ice.etag() }.respond()
}

/// Whether a session is there.
pub(super) async fn find(
    State(state): State<LiveState>,
    Path((_, id)): Path<(String, String)>,
) -> Result<StatusCode, Error> {
    let is_there = state.viewers.lock().contains_key(&id);
    if is_there { Ok(StatusCode::NO_CONTENT) } else { Err(Error::NotFound) }
}

/// Ends watching or sending.
pub(super) async fn end(
    State(state): State<LiveState>,
    Path((_, id)): Path<(String, String)>,
) -> Result<Response, Error> {
    state.viewers.lock().remove(&id).ok_or(Error::NotFound)?;
    Ok(StatusCode::OK.into_response())
}

/// Has an offer answered.
async fn ask(
    host: &dyn StreamHost,
    messages: &mpsc::Sender<ViewerMessage>,
    sdp: String,
) -> Result<String, Error> {
    let (reply, answer) = oneshot::channel();
    let sent = messages.send(ViewerMessage::Offer { sdp, reply }).await;
    sent.map_err(|_| Error::NotFound)?;
    let answer = timeout(host.answer_after_max(), answer).await;
    Ok(answer.map_err(|_| Error::Overloaded)?.map_err(|_| Error::Draining)??)
}

impl Viewer {
    async fn trickle(&self, candidates: Vec<String>) -> Result<(), Error> {
        for candidate in candidates {
            let sent = self.messages.send(ViewerMessage::Candidate { candidate }).await;
            sent.map_err(|_| Error::NotFound)?;
        }
        Ok(())
    }
}

impl Viewers {
    /// Gives a viewer a resource under a new secret name, until either side ends it.
    fn register(
        self: &Arc<Self>,
        messages: mpsc::Sender<ViewerMessage>,
        ice: Ice,
        node: NodeId,
    ) -> String {
        let id = mint_id(node);
        let (seat, left) = oneshot::channel();
        let (viewers, name, connection) = (Arc::clone(self), id.clone(), messages.clone());
        let viewer = Viewer { messages, ice: tokio::sync::Mutex::new(ice), _seat: seat };
        self.lock().insert(id.clone(), Arc::new(viewer));
        spawn::task(async move {
            tokio::select! {
                () = connection.closed() => { viewers.lock().remove(&name); }
                _ = left => {}
            }
        });
        id
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<String, Arc<Viewer>>> {
        self.0.lock()
    }
}
