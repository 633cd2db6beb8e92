//! The admission of external publishers and viewers, whatever their protocol: the access rules,
//! then the bans, then the application's back end. All three see the name that `applications`
//! gives the client's stream.

mod applications;

use std::{
    borrow::Cow,
    hash::{BuildHasher as _, RandomState},
    sync::{Arc, OnceLock, atomic::AtomicBool},
    time::Duration,
};

use live_core::{
    back_end::{BackEnd, Grant, Verdict},
    name_rules::ApplicationRule,
    url_signing::{AccessDenied, AccessRequest, Action, Network, StreamAccess},
};
use parking_lot::{Mutex, RwLock};
use proto::id::StreamName;
use tokio::{
    sync::{Semaphore, watch},
    time::timeout,
};

use self::applications::Applications;
pub use self::applications::ClientName;
use super::{
    StreamError, StreamRegistry, Viewer, bans::Bans, hls_answers::HlsAnswers,
    hls_viewers::HlsViewers, seats::Seats, viewer_list::Departures,
};
use crate::clock::unix_s;

/// Most questions in flight for one client address, so that it cannot occupy the back end for all.
const QUESTIONS_PER_ADDRESS_MAX: usize = 16;
/// Addresses share this many such limits, by their hashes.
const ADDRESS_GROUPS: usize = 1_024;
/// How long a question waits behind others of its address.
const QUEUED_FOR_MAX: Duration = Duration::from_secs(5);

/// What a registry knows for admitting clients.
pub(super) struct Admission {
    back_end: OnceLock<Arc<dyn BackEnd>>,
    /// The node is starting, and has not set its back end yet.
    is_held: watch::Sender<bool>,
    questions: Vec<Semaphore>,
    /// Its secret key keeps clients from choosing hashes.
    hasher: RandomState,
    /// Whether the rules for viewers depend only on the URL. Every HLS response reads it.
    pub(super) is_cacheable: AtomicBool,
    applications: RwLock<Applications>,
    pub(super) bans: Bans,
    pub(super) seats: Mutex<Seats>,
    pub(super) hls_answers: Mutex<HlsAnswers>,
    pub(super) hls_viewers: Mutex<HlsViewers>,
    pub(super) departures: Mutex<Departures>,
}

impl Admission {
    pub(super) fn new(access: &StreamAccess, applications: Vec<ApplicationRule>) -> Self {
        metrics::counter!("stoa_live_questions_refused_total").increment(0);
        metrics::counter!("stoa_live_viewers_disconnected_total").increment(0);
        metrics::counter!("stoa_hls_answers_dropped_total").increment(0);
        metrics::counter!("stoa_hls_viewers_unlisted_total").increment(0);
        metrics::counter!("stoa_live_departures_lost_total").increment(0);

        let limit = |_| Semaphore::new(QUESTIONS_PER_ADDRESS_MAX);
        Self {
            back_end: OnceLock::new(),
            is_held: watch::Sender::new(false),
            questions: (0..ADDRESS_GROUPS).map(limit).collect(),
            hasher: RandomState::new(),
            is_cacheable: AtomicBool::new(access.play.is_cacheable()),
            applications: RwLock::new(Applications::new(applications)),
            bans: Bans::default(),
            seats: Mutex::default(),
            hls_answers: Mutex::default(),
            hls_viewers: Mutex::default(),
            departures: Mutex::default(),
        }
    }

    /// The back end, if it reviews an action.
    pub(super) fn reviewer(&self, action: Action) -> Option<&dyn BackEnd> {
        self.back_end.get().map(Arc::as_ref).filter(|back_end| back_end.reviews(action))
    }

    /// The back end's terms for a client with a connection of its own.
    pub(super) async fn review(&self, request: &AccessRequest<'_>) -> Result<Grant, StreamError> {
        // `self` holds the sender.
        let _ = self.is_held.subscribe().wait_for(|is_held| !is_held).await;

        match self.reviewer(request.action) {
            Some(back_end) => grant_of(self.ask(back_end, request).await?),
            None => Ok(Grant::default()),
        }
    }

    pub(super) async fn ask(
        &self,
        back_end: &dyn BackEnd,
        request: &AccessRequest<'_>,
    ) -> Result<Verdict, StreamError> {
        let hash = self.hasher.hash_one(request.address.map(Network::of_subscriber));
        let group = usize::try_from(hash % ADDRESS_GROUPS as u64).ok();
        let limit = group.and_then(|group| self.questions.get(group)).ok_or(StreamError::Full)?;
        let Ok(_permit) = timeout(QUEUED_FOR_MAX, limit.acquire()).await else {
            metrics::counter!("stoa_live_questions_refused_total").increment(1);
            return Err(StreamError::Full);
        };

        Ok(back_end.ask(request).await)
    }

    /// What tells the HLS viewers at one address apart.
    fn viewer_hash(&self, request: &AccessRequest<'_>) -> u64 {
        let parameters: Vec<_> = request.parameters().collect();
        self.hasher.hash_one((request.app, request.stream, parameters))
    }
}

fn grant_of(verdict: Verdict) -> Result<Grant, StreamError> {
    let refusal = match verdict {
        Verdict::Allowed(grant) => return Ok(grant),
        Verdict::FailedOpen => return Ok(Grant::default()),
        Verdict::Refused(message) => StreamError::Refused(message),
        Verdict::FailedClosed => StreamError::Unanswered,
    };
    metrics::counter!("stoa_live_denied_total").increment(1);
    Err(refusal)
}

impl StreamRegistry {
    /// Makes publishers and viewers wait for [`Self::set_back_end`], so that none enters unasked
    /// while the node starts.
    pub fn hold_admission(&self) {
        self.shared.admission.is_held.send_replace(true);
    }

    /// Sets the back end that is asked about publishers and viewers. Only the first call counts.
    pub fn set_back_end(&self, back_end: Arc<dyn BackEnd>) {
        self.shared.admission.back_end.get_or_init(|| back_end);
        self.shared.admission.is_held.send_replace(false);
    }

    /// Whether the back end is asked about publishers.
    #[must_use]
    pub fn reviews_publishers(&self) -> bool {
        self.shared.admission.reviewer(Action::Push).is_some()
    }

    /// Starts playback for an external client with a connection of its own. The back end may choose
    /// another stream: see [`Viewer::name`].
    ///
    /// # Errors
    /// Access is denied, there is nothing to watch, or there are too many viewers.
    pub async fn watch(&self, request: &AccessRequest<'_>) -> Result<Viewer, StreamError> {
        let name = self.check(request)?;
        let request = &AccessRequest { stream: &name, ..*request };
        let address = request.address.map(Network::of_subscriber);
        self.check_viewer_ban(request.stream, address, None)?;

        // Boxed, because the connections of thousands of viewers would keep room for its state.
        let grant = Box::pin(self.shared.admission.review(request)).await?;
        let stream = grant.stream.clone().unwrap_or_else(|| request.stream.into());

        // Seated before these checks, so that a ban or the end of its link either refuses the
        // viewer or finds it.
        let seat = self.seat(&stream, request, &grant);
        self.check_rules(request)?;
        self.check_viewer_ban(stream.as_str(), address, grant.viewer.as_deref())?;
        Ok(self.watch_as(&stream)?.with_seat(seat, request.protocol))
    }

    /// Admits one request of a viewer without a connection of its own, and returns the stream that
    /// it gets. The back end is asked once for all requests of a viewer.
    ///
    /// # Errors
    /// Access is denied.
    pub async fn admit_request<'a>(
        &self,
        request: &AccessRequest<'a>,
    ) -> Result<Cow<'a, str>, StreamError> {
        let renamed = self.grant_of_request(request).await?.stream;
        Ok(renamed.map_or(Cow::Borrowed(request.stream), |stream| Cow::Owned(stream.to_string())))
    }

    /// As [`Self::admit_request`], for a viewer who gets something that outlasts the request. The
    /// lifetime also ends with the signature, where the stream needs one.
    ///
    /// # Errors
    /// Access is denied.
    pub async fn admit_viewer(&self, request: &AccessRequest<'_>) -> Result<Grant, StreamError> {
        let grant = self.grant_of_request(request).await?;

        let name = self.stream_in_app(request.app, request.stream);
        let is_open = name.is_some_and(|name| self.access().play.is_open_for(&name));
        let until_s = request.signed_until_s().filter(|_| !is_open);
        let signed_for = until_s.map(|at_s| Duration::from_secs(at_s.saturating_sub(unix_s())));
        Ok(Grant { lifetime: grant.lifetime.into_iter().chain(signed_for).min(), ..grant })
    }

    /// As [`Self::admit_request`], with all terms.
    pub(crate) async fn grant_of_request(
        &self,
        request: &AccessRequest<'_>,
    ) -> Result<Grant, StreamError> {
        let name = self.check(request)?;
        let of_rule = (name != request.stream).then(|| StreamName::from(&*name));
        let request = &AccessRequest { stream: &name, ..*request };
        let address = request.address.map(Network::of_subscriber);
        self.check_viewer_ban(request.stream, address, None)?;
        let Some(back_end) = self.shared.admission.reviewer(Action::Play) else {
            return Ok(Grant { stream: of_rule, ..Grant::default() });
        };

        // Boxed, so that requests without a back end do not carry its state.
        let grant = Box::pin(self.remembered_grant(back_end, request)).await?;
        let stream = grant.stream.as_ref().map_or(request.stream, StreamName::as_str);
        self.check_viewer_ban(stream, address, grant.viewer.as_deref())?;
        Ok(Grant { stream: grant.stream.or(of_rule), ..grant })
    }

    /// What tells the links to a stream apart. Where the back end decides, a link is whatever it
    /// was asked about.
    pub(crate) fn link_hash(&self, stream: &str, request: &AccessRequest<'_>) -> u64 {
        let admission = &self.shared.admission;
        let viewer = admission
            .reviewer(Action::Play)
            .map(|_| (request.address.map(Network::of_subscriber), admission.viewer_hash(request)));
        admission.hasher.hash_one((stream, request.signature_and_date(), viewer))
    }

    async fn remembered_grant(
        &self,
        back_end: &dyn BackEnd,
        request: &AccessRequest<'_>,
    ) -> Result<Grant, StreamError> {
        let admission = &self.shared.admission;
        let clock = self.shared.clock;
        let key = (request.address.map(Network::of_subscriber), admission.viewer_hash(request));
        let slot = admission.hls_answers.lock().slot(clock.now(), key, request.stream);

        let question = || async {
            let verdict = admission.ask(back_end, request).await?;
            Ok::<_, StreamError>((verdict, clock.now()))
        };
        let (verdict, _) = slot.get_or_try_init(question).await?;
        grant_of(verdict.clone())
    }
}

/// Counts the refusal of a client's application.
pub(super) fn unknown_app() -> StreamError {
    metrics::counter!("stoa_live_denied_total").increment(1);
    AccessDenied::Application.into()
}

#[cfg(test)]
mod tests;
