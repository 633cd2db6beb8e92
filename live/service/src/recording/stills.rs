//! `GET /live/{stream}/still.jpg`: a recent picture of a live stream, for whoever may play it.
//!
//! It is made at the first request and shared by those that follow, so the number of viewers does
//! not decide how much is decoded.

use std::{collections::HashMap, sync::Arc, time::Duration};

use axum::{
    Router,
    extract::{Path, State},
    http::{StatusCode, header, request::Parts},
    response::{IntoResponse, Response},
    routing::get,
};
use bytes::Bytes;
use cluster_http::endpoint::{Anonymous, Endpoint, Endpoints};
use live_origin::{
    Error, Hls, StreamRegistry,
    http::viewer_route,
    registry::{StreamError, Tenure},
};
use parking_lot::Mutex;
use platform_runtime::spawn;
use proto::{error::ErrorCode, id::StreamName};
use tokio::{
    sync::{Semaphore, watch},
    time::sleep,
};

use super::{RecordingJobs, thumbnails::take_jpeg};

const STILL: Endpoint<Anonymous> =
    viewer_route("/live/{stream}/still.jpg", "Returns a recent frame of a stream as a JPEG.");

/// Most streams whose still a node is making or keeps.
const STILLS_MAX: usize = 64;
/// How long a still, or the failure to make one, answers further requests.
const KEPT_FOR: Duration = Duration::from_secs(10);

/// A stream's JPEG, or why there is none; `None` while it is being made.
type Still = watch::Receiver<Option<Result<Bytes, Error>>>;

struct Stills {
    registry: StreamRegistry,
    hls: Hls,
    /// The program that decodes, if there is one.
    worker: Option<Arc<std::path::Path>>,
    /// Apart from those of recordings, whose screenshots viewers must not hold up.
    turns: Semaphore,
    /// Each with its broadcast.
    recent: Mutex<HashMap<StreamName, (Tenure, Still)>>,
}

/// The route. It decodes with the same program as the screenshots of `jobs`.
pub(crate) fn endpoints(
    registry: &StreamRegistry,
    hls: &Hls,
    jobs: &RecordingJobs,
) -> Endpoints<()> {
    let stills = Stills {
        registry: registry.clone(),
        hls: hls.clone(),
        worker: jobs.thumbnailer.worker.clone(),
        turns: Semaphore::new(1),
        recent: Mutex::default(),
    };
    let route = Router::new().route(STILL.operation.path, get(serve)).with_state(Arc::new(stills));
    Endpoints::default().describe(STILL).map_router(|router| router.merge(route))
}

async fn serve(
    State(stills): State<Arc<Stills>>,
    Path(stream): Path<String>,
    parts: Parts,
) -> Response {
    let headers =
        [(header::CONTENT_TYPE, "image/jpeg"), (header::CACHE_CONTROL, "private, max-age=5")];
    let answer = stills.jpeg(&stream, parts).await.map(|jpeg| (headers, jpeg));
    ([(header::ACCESS_CONTROL_ALLOW_ORIGIN, "*")], answer).into_response()
}

impl Stills {
    async fn jpeg(self: &Arc<Self>, stream: &str, parts: Parts) -> Result<Bytes, Error> {
        let (stream, _) = self.hls.admit(stream, parts).await?;
        let mut still = self.recent_or_new(stream.as_str().into())?;

        let made = still.wait_for(Option::is_some).await.ok().and_then(|made| made.clone());
        made.unwrap_or_else(|| Err(no_still("the node is stopping")))
    }

    fn recent_or_new(self: &Arc<Self>, stream: StreamName) -> Result<Still, Error> {
        let worker = self.worker.clone().ok_or_else(|| no_still("the node has no stoa-mixer"))?;
        // Before the look at what is kept: a stream that has ended shows nothing any more.
        let viewer = self.registry.read_for_viewers(&stream)?;

        let tenure = viewer.tenure();
        let mut recent = self.recent.lock();
        if let Some((_, still)) = recent.get(&stream).filter(|(of, _)| *of == tenure) {
            return Ok(still.clone());
        }
        if recent.len() >= STILLS_MAX {
            metrics::counter!("stoa_live_stills_refused_total").increment(1);
            return Err(StreamError::Full.into());
        }
        let (made, still) = watch::channel(None);
        recent.insert(stream.clone(), (tenure.clone(), still.clone()));
        drop(recent);

        // A task of its own, so that a client who hangs up does not make the next begin again.
        let stills = Arc::clone(self);
        spawn::task(async move {
            let jpeg = match take_jpeg(viewer, &worker, &stills.turns).await {
                Ok(jpeg) => jpeg.ok_or_else(|| no_still("the stream has sent no key frame")),
                Err(error) => {
                    metrics::counter!("stoa_live_screenshot_failures_total").increment(1);
                    tracing::warn!(%stream, %error, "still failed");
                    Err(no_still("the key frame was not decoded"))
                }
            };
            made.send_replace(Some(jpeg));

            sleep(KEPT_FOR).await;
            let mut recent = stills.recent.lock();
            if recent.get(&stream).is_some_and(|(of, _)| *of == tenure) {
                recent.remove(&stream);
            }
        });
        Ok(still)
    }
}

fn no_still(cause: &str) -> Error {
    Error::new(StatusCode::NOT_FOUND, ErrorCode::NotFound, format!("there is no still: {cause}"))
}
