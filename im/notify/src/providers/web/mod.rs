//! Web Push (RFC 8030), for browsers and for UnifiedPush distributors.

pub(crate) mod answer;
pub(crate) mod encrypt;
pub(crate) mod payload;
mod vapid;

use std::{collections::HashMap, time::Duration};

use parking_lot::{Mutex, MutexGuard};
use proto::time::LogTime;
use url::Url;

use self::vapid::Vapid;
use crate::providers::{
    ConfigError, Notification, Outcome, Report, Subscription, WebConfig,
    content::Size,
    http::{Client, Failure, Peer, Request, Roots, Verdict},
};

/// Most services whose token is kept. Then all are dropped, which costs a signature each.
const SERVICES_MAX: usize = 1_024;
/// How long one token is used. Apple asks for no more than one an hour.
const RENEW_AFTER: Duration = Duration::from_hours(1);

/// The client of all Web Push services.
pub(crate) struct WebPush {
    vapid: Vapid,
    private_networks: bool,
    client: Client,
    services: Mutex<HashMap<Audience, Service>>,
}

/// Whom a token is for: the service's origin, and our contact.
type Audience = (String, String);

struct Service {
    authorization: String,
    signed_at: LogTime,
    /// It has accepted a push under our key.
    knows_key: bool,
}

impl WebPush {
    pub(crate) fn new(
        config: &WebConfig,
        seed: &[u8; 32],
        private_networks: bool,
        roots: &Roots,
    ) -> Result<Option<Self>, ConfigError> {
        let vapid = Vapid::new(config, seed)?;
        let client =
            Client::new(if private_networks { Peer::Trusted } else { Peer::Public }, roots);
        let web = Self { vapid, private_networks, client, services: Mutex::default() };
        Ok(config.enabled.then_some(web))
    }

    pub(crate) fn public_key(&self) -> &str {
        &self.vapid.public_key
    }

    pub(crate) const fn allows_private(&self) -> bool {
        self.private_networks
    }

    pub(crate) async fn send(
        &self,
        to: &Subscription,
        push: &Notification,
        now: LogTime,
    ) -> Report {
        let Ok(url) = Url::parse(&to.endpoint) else {
            return Failure::Invalid.into();
        };
        self.deliver(&url, to, push, now).await.unwrap_or_else(Report::from).at(&url)
    }

    async fn deliver(
        &self,
        url: &Url,
        to: &Subscription,
        push: &Notification,
        now: LogTime,
    ) -> Result<Report, Failure> {
        let audience = (url.origin().ascii_serialization(), self.vapid.subject(&to.page));
        let mut size = Size::Whole;
        loop {
            let body = encrypt::encrypt(to, &payload::plaintext(push, &to.page, size));
            let body = body.map_err(|_| Failure::Invalid)?;
            let mut headers = payload::headers(push);
            headers.push(("authorization", self.authorization(&audience, now)?));
            let answer = self.client.post(Request { url: url.clone(), headers, body }, now).await?;
            match answer::classify(&answer, self.knows_key(&audience)) {
                Verdict::Retry(..) if size == Size::Whole => size = Size::Bare,
                Verdict::Retry(_, outcome) | Verdict::Done(outcome) => {
                    self.note(&audience, outcome);
                    return Ok(answer.report(outcome, &answer::reason(&answer)));
                }
            }
        }
    }

    fn authorization(&self, audience: &Audience, now: LogTime) -> Result<String, Failure> {
        let mut services = self.services();
        let known = services.get(audience);
        if let Some(service) = known.filter(|service| now.since(service.signed_at) < RENEW_AFTER) {
            return Ok(service.authorization.clone());
        }
        let knows_key = known.is_some_and(|service| service.knows_key);
        let signed = self.vapid.authorization(&audience.0, &audience.1, now);
        let authorization = signed.ok_or(Failure::Invalid)?;
        if services.len() >= SERVICES_MAX {
            services.clear();
        }
        let service = Service { authorization: authorization.clone(), signed_at: now, knows_key };
        services.insert(audience.clone(), service);
        Ok(authorization)
    }

    fn knows_key(&self, audience: &Audience) -> bool {
        self.services().get(audience).is_some_and(|service| service.knows_key)
    }

    fn note(&self, audience: &Audience, outcome: Outcome) {
        if let Some(service) = self.services().get_mut(audience) {
            service.knows_key |= outcome == Outcome::Accepted;
        }
    }

    fn services(&self) -> MutexGuard<'_, HashMap<Audience, Service>> {
        self.services.lock()
    }
}
