//! The route, and the fetch of a video that has no asset yet.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use axum::{
    Router,
    extract::State,
    http::{Method, StatusCode, Uri, header},
    response::{IntoResponse as _, Response},
    routing::get,
};
use media_model::{
    Fault,
    asset::{AssetState, NewAsset},
    location::MediaInput,
    review::ReviewState,
};
use parking_lot::Mutex;
use platform_runtime::spawn;
use proto::error::{ErrorCode, NodeError};

use crate::{
    AssetRecord, Library,
    api::{Error, MediaContext},
    ingest::{
        Ingest,
        mirror::{Config, MirrorPath, path::Form},
    },
    playback::Playback,
    sources::{Sources, fault_of},
};

const PREFIX: &str = "/mirror/";
/// Videos that a node looks for at the old server at once. Another waits for its next viewer.
const LOOKUPS_MAX: usize = 16;
const LOOKUP_WITHIN: Duration = Duration::from_secs(10);

/// The services that it works with.
pub struct Parts {
    /// Has the assets.
    pub library: Library,
    /// Fetches them.
    pub ingest: Ingest,
    /// Signs their URLs.
    pub playback: Playback,
    /// Asks the old server.
    pub sources: Sources,
}

/// The service on one node.
pub struct Mirror {
    config: Config,
    context: MediaContext,
    parts: Parts,
    /// The paths that are being looked up.
    lookups: Mutex<BTreeSet<String>>,
}

/// A path's place among the lookups, until this is dropped.
struct Lookup {
    mirror: Arc<Mirror>,
    path: MirrorPath,
}

impl Mirror {
    /// Its route; none unless an old server is configured.
    pub fn routes(config: &Config, context: &MediaContext, parts: Parts) -> Router {
        refusals().increment(0);
        if config.url.is_empty() {
            return Router::new();
        }
        let (config, context) = (config.clone(), context.clone());
        let mirror = Arc::new(Self { config, context, parts, lookups: Mutex::default() });
        Router::new().route(&format!("{PREFIX}{{*path}}"), get(serve)).with_state(mirror)
    }

    /// The signed URL of a path's asset if that plays. If there is no asset, its fetch begins.
    /// Viewers of a blocked asset are not sent to the old server's copy either.
    async fn own_url(self: &Arc<Self>, path: &MirrorPath) -> Result<Option<String>, Error> {
        let Some(form) = path.form() else { return Ok(None) };
        let is_blocked = |record: &AssetRecord| {
            record.asset.review.as_ref().is_some_and(|review| review.state == ReviewState::Blocked)
        };
        let Ok(id) = self.parts.library.known_id(path.asset_ids()).await else { return Ok(None) };
        match self.parts.library.record(&id).await {
            Ok(record) if is_blocked(&record) => {
                Err(NodeError::new(ErrorCode::AssetWithheld, "the asset is blocked").into())
            }
            Ok(record) if record.asset.publication.as_ref().is_some_and(|it| it.manual) => {
                Err(NodeError::new(ErrorCode::AssetNotReady, "the asset is unpublished").into())
            }
            Ok(record) if record.asset.state == AssetState::Ready => Ok(self.url_in(&record, form)),
            Err(error) if error.code == ErrorCode::AssetNotFound => {
                if let Some(lookup) = Lookup::begin(self, path) {
                    spawn::task(lookup.finish());
                }
                Ok(None)
            }
            Ok(_) | Err(_) => Ok(None),
        }
    }

    /// HLS stands in for a form that encryption rules out, since the old server's copy is clear.
    fn url_in(&self, record: &AssetRecord, form: Form) -> Option<String> {
        let mut urls = self.parts.playback.urls(record, "", None).ok()?;
        match form {
            Form::Hls => urls.hls,
            Form::Dash => urls.dash.or(urls.hls),
            Form::File => {
                let original = record.originals().next().map(|stored| &stored.file.id);
                original.and_then(|id| urls.files.remove(id)).or(urls.mp4).or(urls.hls)
            }
        }
    }

    async fn fetch(&self, path: &MirrorPath) -> Result<(), Error> {
        let Config { key, category, orchestration, .. } = &self.config;
        let url = self.config.url_of(&path.escaped());
        if !self.is_public(&url).await.map_err(NodeError::from)? {
            return Ok(());
        }
        let asset = NewAsset {
            // By this the library knows that the original is public.
            description: path.as_str().into(),
            category: Some(category.clone()).filter(|id| !id.is_empty()),
            orchestration: Some(*orchestration).filter(|number| *number != 0),
            ..NewAsset::default()
        };
        let scope = self.context.scope(key);
        let id = self.parts.library.choose_id(path.asset_ids()).await?;
        self.parts.ingest.fetch(&scope, &id, asset, MediaInput::Url(url)).await
    }

    /// Whether the old server gives out a file there. Some answer every path with a page.
    async fn is_public(&self, url: &str) -> Result<bool, Fault> {
        let request = self.parts.sources.request(Method::GET, url)?.timeout(LOOKUP_WITHIN);
        let response = request.header(header::RANGE, "bytes=0-0").send().await;
        let response = response.map_err(|error| fault_of(&error))?;
        let media_type = response.headers().get(header::CONTENT_TYPE);
        let is_page = media_type.is_some_and(|it| it.as_bytes().starts_with(b"text/html"));
        Ok(response.status().is_success() && !is_page)
    }
}

impl Lookup {
    /// `None`: it is under way already, or there is no place.
    fn begin(mirror: &Arc<Mirror>, path: &MirrorPath) -> Option<Self> {
        let mut lookups = mirror.lookups.lock();
        if lookups.len() >= LOOKUPS_MAX {
            refusals().increment(1);
            return None;
        }
        let is_new = lookups.insert(path.as_str().into());
        is_new.then(|| Self { mirror: Arc::clone(mirror), path: path.clone() })
    }

    async fn finish(self) {
        if let Err(error) = self.mirror.fetch(&self.path).await {
            let path = self.path.escaped();
            tracing::info!(path, %error, "a film of the old server is not fetched");
        }
    }
}

impl Drop for Lookup {
    fn drop(&mut self) {
        let mut lookups = self.mirror.lookups.lock();
        lookups.remove(self.path.as_str());
    }
}

/// The query goes on to the old server, which may want its own signature.
async fn serve(State(mirror): State<Arc<Mirror>>, uri: Uri) -> Result<Response, Error> {
    let path = uri.path().strip_prefix(PREFIX).and_then(MirrorPath::parse);
    let path = path.ok_or(Error::NotFound)?;
    let location = mirror.own_url(&path).await?.unwrap_or_else(|| {
        let query = uri.query().map(|query| format!("?{query}")).unwrap_or_default();
        mirror.config.url_of(&path.escaped()) + &query
    });
    let headers = [(header::LOCATION, location), (header::CACHE_CONTROL, "no-store".into())];
    Ok((StatusCode::FOUND, headers).into_response())
}

fn refusals() -> metrics::Counter {
    metrics::counter!("stoa_library_refused_total", "reason" => "mirror")
}
