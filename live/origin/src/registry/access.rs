//! Who may publish and play: signatures, access lists and stream keys.

use std::{
    borrow::Cow,
    collections::BTreeMap,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

use futures_util::future::BoxFuture;
use live_core::{
    failover::{Input, public_name},
    url_signing::{
        AccessDenied, AccessRequest, AccessRules, Action, SignatureOrigin, StreamAccess,
    },
};
use proto::{
    id::StreamName,
    link_keys::{LinkMaker, LinkRefusal},
};

use super::{
    CALL_APP, CallStreams, Eviction, Publisher, PublisherSource, StreamError, StreamRegistry,
    admission::unknown_app,
};
use crate::clock::unix_s;

/// A key's own signature need not last longer than the request it is made for.
const KEY_SIGNS_FOR_S: u64 = 60;

/// Letters of a key of [`StreamRegistry::set_keys`].
const KEY_LETTERS: usize = 24;

/// What calls [`StreamRegistry::set_keys`], and may lag behind those who make keys.
pub trait KeySource: Send + Sync {
    /// Ends when the key with this digest is set, or is known not to exist, within a bounded time.
    fn catch_up<'a>(&'a self, digest: &'a str) -> BoxFuture<'a, ()>;
}

/// Says why a stream may not get an encoder or a pull now.
pub(super) type SourceLimit =
    Box<dyn Fn(&StreamRegistry, &StreamName) -> Result<(), String> + Send + Sync>;

/// Learns the stream of a viewer who is refused at the limit of the stream's application.
pub(super) type ViewerLimitObserver = Box<dyn Fn(&str) + Send + Sync>;

/// The signature with which an encoder was admitted.
pub(super) struct PushSignature {
    origin: SignatureOrigin,
    pub(super) has_ended: AtomicBool,
}

impl StreamRegistry {
    /// Starts publishing for an external client. A key of [`Self::set_keys`] in place of the name
    /// selects that key's stream, and the back end may choose another.
    ///
    /// # Errors
    /// Access is denied, another publisher holds the stream, or there are too many streams.
    pub async fn publish(&self, visit: &AccessRequest<'_>) -> Result<Publisher, StreamError> {
        let published = self.admit(visit).await;
        let address = visit.address.map(tracing::field::display);
        match &published {
            Ok(publisher) => {
                let stream = public_name(publisher.name().as_str());
                tracing::info!(%stream, address, "push started");
            }
            Err(refused) => {
                // Where a back end decides, any name may be a secret that it maps to a stream.
                let stream = if self.reviews_publishers() { "***" } else { shown(visit.stream) };
                let app = visit.app.map(shown);
                tracing::info!(app, stream, address, %refused, "push refused");
            }
        }
        published
    }

    async fn admit(&self, client: &AccessRequest<'_>) -> Result<Publisher, StreamError> {
        if self.shared.config.is_edge {
            return Err(StreamError::Refused("this is an edge: publish to a node".to_owned()));
        }
        let ruled = self.stream_in_app(client.app, client.stream);
        if ruled.is_none() && !self.reviews_publishers() {
            return Err(unknown_app());
        }
        // By the client's own name: a rule would make a public name of a key.
        let of_key = self.stream_of_key(client.stream).await;
        let visit = &AccessRequest { stream: ruled.as_deref().unwrap_or(client.stream), ..*client };
        let requested = self.authorized_stream(visit, of_key)?;
        let signature = self.watch_signature(visit);
        self.check_publisher_ban(&requested)?;

        // The back end sees the stream of a key, and never the key.
        let question = AccessRequest { stream: requested.as_str(), ..*visit };
        let grant = Box::pin(self.shared.admission.review(&question)).await?;
        // A back end that knows nothing of applications must not open them all by allowing.
        let name = grant.stream.or_else(|| ruled.is_some().then(|| requested.clone()));
        let name = name.ok_or_else(unknown_app)?;
        self.check_publisher_ban(&name)?;

        let mut publisher = self.acquire_source(&name, Input::of_query(visit.query)).await?;
        publisher.ends_at = grant.lifetime.map(|lifetime| self.shared.clock.now() + lifetime);
        publisher.signature = signature;
        let source = PublisherSource {
            client_name: self.client_name(client, &name),
            outputs: Some(grant.outputs),
            ..PublisherSource::of(visit)
        };
        Ok(publisher.with_source(source))
    }

    /// Has [`Self::set_access`] look after the signature of a request, if it has one.
    fn watch_signature(&self, visit: &AccessRequest<'_>) -> Option<Arc<PushSignature>> {
        let mut watched = self.shared.push_signatures.lock();
        let origin = self.access().push.origin_of(visit.stream, visit.query)?;
        let signature = Arc::new(PushSignature { origin, has_ended: AtomicBool::new(false) });
        watched.retain(|other| other.strong_count() > 0);
        watched.push(Arc::downgrade(&signature));
        Some(signature)
    }

    /// The stream that a publisher's signature or key is good for.
    fn authorized_stream(
        &self,
        visit: &AccessRequest<'_>,
        of_key: Option<StreamName>,
    ) -> Result<StreamName, StreamError> {
        let Some(name) = of_key else {
            self.check_rules(visit)?;
            return Ok(visit.stream.into());
        };
        // The key replaces a signature; the address lists still apply.
        let until_s = unix_s() + KEY_SIGNS_FOR_S;
        let query = self.access().push.sign(name.as_str(), until_s, None).unwrap_or_default();
        self.check_rules(&AccessRequest { stream: name.as_str(), query: &query, ..*visit })?;
        Ok(name)
    }

    /// The stream of a key, also of one that another node has made a moment ago.
    async fn stream_of_key(&self, key: &str) -> Option<StreamName> {
        let digest = (self.shared.config.key_digest)(key);
        let find = || {
            let of_ingress = self.shared.keys.read().get(&digest).cloned();
            of_ingress.or_else(|| self.owned_stream_of_key(&digest))
        };
        if let Some(source) = self.shared.key_source.get()
            && may_be_key(key)
            && find().is_none()
        {
            source.catch_up(&digest).await;
        }
        find()
    }

    fn check_publisher_ban(&self, name: &StreamName) -> Result<(), StreamError> {
        let count = |_: &StreamError| metrics::counter!("stoa_live_denied_total").increment(1);
        self.check_ban(name).inspect_err(count)
    }

    /// Changes the access rules. Viewers whose signatures they refuse are disconnected. Publishers
    /// stay, unless their signature [has ended](AccessRules::has_ended).
    pub fn set_access(&self, access: StreamAccess) {
        self.shared.admission.is_cacheable.store(access.play.is_cacheable(), Ordering::Relaxed);
        let watched = self.shared.push_signatures.lock();
        for signature in watched.iter().filter_map(std::sync::Weak::upgrade) {
            signature
                .has_ended
                .fetch_or(access.push.has_ended(&signature.origin), Ordering::Relaxed);
        }
        let access = Arc::new(access);
        let before = std::mem::replace(&mut *self.shared.access.write(), Arc::clone(&access));
        drop(watched);

        // An edge gets the same rules again with each new link.
        if before.play != access.play {
            self.evict_viewers_of_ended_links();
        }
    }

    pub(super) fn access(&self) -> Arc<StreamAccess> {
        Arc::clone(&self.shared.access.read())
    }

    /// Sets the digests of stream keys, and their streams. Publishers whose key was removed are
    /// ended.
    pub fn set_keys(&self, keys: BTreeMap<String, StreamName>) {
        let before = std::mem::replace(&mut *self.shared.keys.write(), keys);
        let gone = |key: &String| !self.shared.keys.read().contains_key(key);
        for (_, name) in before.into_iter().filter(|(key, _)| gone(key)) {
            self.evict(&name, Eviction::KeyRemoved);
        }
    }

    /// Sets what is asked about unknown keys. Only the first call counts.
    pub fn set_key_source(&self, source: Arc<dyn KeySource>) {
        self.shared.key_source.get_or_init(|| source);
    }

    /// Has `check` refuse encoders and pulls, with a reason.
    pub fn limit_sources(
        &self,
        check: impl Fn(&Self, &StreamName) -> Result<(), String> + Send + Sync + 'static,
    ) {
        self.shared.source_limit.get_or_init(|| Box::new(check));
    }

    /// Tells `observer` the stream of each viewer who is refused at its application's limit.
    pub fn observe_viewer_limit(&self, observer: impl Fn(&str) + Send + Sync + 'static) {
        self.shared.viewer_limit_observer.get_or_init(|| Box::new(observer));
    }

    /// Sets what serves the addresses of calls. Only the first call counts.
    pub fn set_call_streams(&self, calls: Arc<dyn CallStreams>) {
        self.shared.call_streams.get_or_init(|| calls);
    }

    /// What serves an RTMP application in place of the registry, if anything does.
    pub(crate) fn call_streams(&self, app: &str) -> Option<&dyn CallStreams> {
        self.shared.call_streams.get().filter(|_| app == CALL_APP).map(Arc::as_ref)
    }

    /// The signed query for playing a stream until a Unix time in seconds, or until its `maker`
    /// ends; empty if playback is open.
    #[must_use]
    pub fn sign(&self, stream: &StreamName, until_s: u64, maker: Option<&LinkMaker>) -> String {
        signed_query(&self.access().play, stream, until_s, maker)
    }

    /// Adds to a query of [`Self::sign`] the Unix time in seconds from which on it opens recorded
    /// broadcasts.
    #[must_use]
    pub fn dated(&self, stream: &StreamName, query: &str, since_s: u64) -> String {
        self.access().play.dated(stream.as_str(), query, since_s)
    }

    /// The Unix time in seconds from which on an admitted viewer gets recorded broadcasts: the date
    /// of its URL, or else `now_s`. A stream that anybody may play has no limit.
    pub(crate) fn date_of(
        &self,
        visit: &AccessRequest<'_>,
        now_s: u64,
    ) -> Result<u64, StreamError> {
        let name = self.stream_in_app(visit.app, visit.stream).ok_or_else(unknown_app)?;
        let access = self.access();
        if access.play.is_open_for(&name) && !self.reviews_viewers() {
            return Ok(0);
        }
        Ok(access.play.date_of(&name, visit.query)?.unwrap_or(now_s))
    }

    /// As [`Self::sign`], for publishing it.
    #[must_use]
    pub fn sign_push(
        &self,
        stream: &StreamName,
        until_s: u64,
        maker: Option<&LinkMaker>,
    ) -> String {
        signed_query(&self.access().push, stream, until_s, maker)
    }

    /// Whether shared caches may serve viewers: not with referrer or address lists, or with a back
    /// end that decides, all of which caches pass by.
    pub(crate) fn is_cacheable(&self) -> bool {
        let admission = &self.shared.admission;
        admission.is_cacheable.load(Ordering::Relaxed) && admission.reviewer(Action::Play).is_none()
    }

    /// The check of the access rules, with which every viewer's admission begins. Returns the name
    /// that the client's stream has here, which its signature is for.
    ///
    /// # Errors
    /// [`StreamError::Denied`], or [`StreamError::NoUpstream`].
    pub fn check<'a>(&self, visit: &AccessRequest<'a>) -> Result<Cow<'a, str>, StreamError> {
        let name = self.stream_in_app(visit.app, visit.stream).ok_or_else(unknown_app)?;
        self.check_rules(&AccessRequest { stream: &name, ..*visit })?;
        Ok(name)
    }

    /// Who has asked for a viewer's URL. `None`: nobody's own key has signed it.
    #[must_use]
    pub fn maker_of(&self, visit: &AccessRequest<'_>) -> Option<LinkMaker> {
        let name = self.stream_in_app(visit.app, visit.stream)?;
        self.access().play.origin_of(&name, visit.query)?.into_maker()
    }

    /// As [`Self::check`], for a request that has the stream's name here.
    pub(super) fn check_rules(&self, visit: &AccessRequest<'_>) -> Result<(), StreamError> {
        if self.is_cut_off() {
            return Err(StreamError::NoUpstream);
        }
        let own_query = self.in_place_of_link_signature(visit);
        let visit = &AccessRequest { query: own_query.as_deref().unwrap_or(visit.query), ..*visit };
        self.access().check(visit, unix_s()).map_err(|denied| {
            metrics::counter!("stoa_live_denied_total").increment(1);
            tracing::debug!(stream = visit.stream, %denied, "access denied");
            if denied == AccessDenied::Owner(LinkRefusal::ViewerBytes)
                && let Some(observer) = self.shared.viewer_limit_observer.get()
            {
                observer(visit.stream);
            }
            denied.into()
        })
    }

    /// Whether a client may use a name as its own, which lets it both publish and play. That takes
    /// the name's push signature, unless both are open to the client without a back end's
    /// approval.
    #[must_use]
    pub fn may_own(&self, visit: &AccessRequest<'_>) -> bool {
        let passes = |access: &StreamAccess, action| {
            access.check(&AccessRequest { action, ..*visit }, unix_s()).is_ok()
        };
        let access = self.access();
        let mut signed_only = StreamAccess::clone(&access);
        signed_only.push.open = false;

        let is_open =
            |action| passes(&access, action) && self.shared.admission.reviewer(action).is_none();
        let may_own =
            (is_open(Action::Push) && is_open(Action::Play)) || passes(&signed_only, Action::Push);
        if !may_own {
            metrics::counter!("stoa_live_denied_total").increment(1);
        }
        may_own
    }
}

fn signed_query(
    rules: &AccessRules,
    stream: &StreamName,
    until_s: u64,
    maker: Option<&LinkMaker>,
) -> String {
    let stream = stream.as_str();
    rules.sign(stream, until_s, maker).filter(|_| !rules.is_open_for(stream)).unwrap_or_default()
}

/// The name in a refused push, unless it may be the key of an ingress: one that is refused may be
/// good tomorrow.
fn shown(name: &str) -> &str {
    if may_be_key(name) { "***" } else { name }
}

fn may_be_key(name: &str) -> bool {
    name.bytes().filter(u8::is_ascii_alphanumeric).count() >= KEY_LETTERS
}
