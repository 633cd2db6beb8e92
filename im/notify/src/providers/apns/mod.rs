//! The Apple Push Notification service: one HTTP/2 connection to each environment.

pub(crate) mod answer;
pub(crate) mod payload;
pub(crate) mod token;

use parking_lot::{Mutex, MutexGuard};
use proto::time::LogTime;
use url::Url;

use self::{
    answer::{HOLD_FOR, Refusal, Remedy},
    payload::Payload,
    token::{Signed, Tokens},
};
use crate::providers::{
    Action, ApnsConfig, ApnsTarget, ConfigError, Environment, Notification, Outcome, Report,
    config::{invalid, required},
    content::Size,
    http::{self, Answer, Client, Failure, Peer, Request, Roots, Verdict},
};

/// The client of one team.
pub(crate) struct Apns {
    tokens: Tokens,
    bundle_ids: Vec<String>,
    localize: bool,
    production: Service,
    sandbox: Service,
}

/// One environment.
struct Service {
    url: Url,
    client: Client,
    /// The last alarm and its time, while it holds pushes back.
    alarm: Mutex<Option<(LogTime, Report)>>,
}

impl Apns {
    pub(crate) fn new(config: &ApnsConfig, roots: &Roots) -> Result<Option<Self>, ConfigError> {
        if [&config.key_file, &config.key_id, &config.team_id].iter().all(|text| text.is_empty()) {
            return Ok(None);
        }
        Ok(Some(Self {
            tokens: Tokens::new(config)?,
            bundle_ids: bundle_ids(&config.bundle_ids)?,
            localize: config.localize,
            production: Service::new(required("apns.url", &config.url)?, roots),
            sandbox: Service::new(required("apns.sandbox_url", &config.sandbox_url)?, roots),
        }))
    }

    pub(crate) const fn tokens(&self) -> &Tokens {
        &self.tokens
    }

    pub(crate) fn bundle_ids(&self) -> &[String] {
        &self.bundle_ids
    }

    pub(crate) async fn send(&self, to: &ApnsTarget, push: &Notification, now: LogTime) -> Report {
        let service = self.service(to.environment);
        if let Some(held) = service.held(now).filter(|_| !push.is_test()) {
            return held;
        }
        let is_voip = matches!(push.action, Action::Ring(_)) && !to.voip_token.is_empty();
        let payload = Payload { to, push, is_voip, localize: self.localize };
        let mut report = self.deliver(payload, now).await;
        // PushKit's token may have ended while the ordinary one lives.
        if is_voip && matches!(report.outcome, Outcome::Gone { .. }) {
            report = self.deliver(Payload { is_voip: false, ..payload }, now).await;
        }
        service.note(&report, now);
        report
    }

    async fn deliver(&self, payload: Payload<'_>, now: LogTime) -> Report {
        let (mut environment, mut size, mut tried) = (payload.to.environment, Size::Whole, vec![]);
        loop {
            let (service, is_other) =
                (self.service(environment), environment != payload.to.environment);
            let Some(token) = self.tokens.at(now) else {
                return Failure::Invalid.into();
            };
            let answer = match service.post(&payload, size, &token, now).await {
                Ok(answer) => answer,
                Err(failure) => return Report::from(failure).at(&service.url),
            };
            let refusal = Refusal::of(&answer);
            let outcome = match answer::classify(&answer, &refusal) {
                _ if is_other && refusal.is_of_environment() => Outcome::GONE,
                Verdict::Retry(remedy, outcome) if !tried.contains(&remedy) => {
                    tried.push(remedy);
                    match remedy {
                        Remedy::OtherEnvironment => environment = other(environment),
                        Remedy::WithoutText => size = Size::Bare,
                        Remedy::NewToken if self.tokens.replace(&token, now) => {}
                        Remedy::NewToken => {
                            return answer.report(outcome, &refusal.reason).at(&service.url);
                        }
                    }
                    continue;
                }
                Verdict::Retry(_, outcome) | Verdict::Done(outcome) => outcome,
            };
            let environment = (is_other && outcome == Outcome::Accepted).then_some(environment);
            return Report {
                environment,
                ..answer.report(outcome, &refusal.reason).at(&service.url)
            };
        }
    }

    const fn service(&self, environment: Environment) -> &Service {
        match environment {
            Environment::Production => &self.production,
            Environment::Sandbox => &self.sandbox,
        }
    }
}

impl Service {
    fn new(url: Url, roots: &Roots) -> Self {
        let client = Client::new(Peer::Apns, roots);
        Self { url, client, alarm: Mutex::default() }
    }

    async fn post(
        &self,
        payload: &Payload<'_>,
        size: Size,
        token: &Signed,
        now: LogTime,
    ) -> Result<Answer, Failure> {
        let post = || {
            let url = http::extend(&self.url, &["3", "device", payload.device_token()]);
            let mut headers = payload.headers(now);
            headers.push(("authorization", format!("bearer {}", token.jwt)));
            self.client.post(Request { url, headers, body: payload.body(size) }, now)
        };
        let answer = post().await;
        // After GOAWAY or a reset the pool connects again. The collapse id makes a repeat harmless.
        if matches!(answer, Err(Failure::Broken)) { post().await } else { answer }
    }

    fn held(&self, now: LogTime) -> Option<Report> {
        let (since, report) = self.alarm().clone()?;
        let after = HOLD_FOR.checked_sub(now.since(since)).filter(|left| !left.is_zero())?;
        Some(Report { outcome: Outcome::Alarm { after }, ..report })
    }

    fn note(&self, report: &Report, now: LogTime) {
        match report.outcome {
            Outcome::Alarm { .. } => *self.alarm() = Some((now, report.clone())),
            Outcome::Accepted => *self.alarm() = None,
            Outcome::Gone { .. } | Outcome::Later { .. } | Outcome::Rejected | Outcome::Skipped => {
            }
        }
    }

    fn alarm(&self) -> MutexGuard<'_, Option<(LogTime, Report)>> {
        self.alarm.lock()
    }
}

const fn other(environment: Environment) -> Environment {
    match environment {
        Environment::Production => Environment::Sandbox,
        Environment::Sandbox => Environment::Production,
    }
}

fn bundle_ids(configured: &[String]) -> Result<Vec<String>, ConfigError> {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b".-".contains(&byte);
    let ids: Vec<String> = configured.iter().map(|id| id.trim().to_owned()).collect();
    if ids.is_empty() {
        Err(invalid("apns.bundle_ids", "names no app"))
    } else if ids.iter().all(|id| (1..=155).contains(&id.len()) && id.bytes().all(is_allowed)) {
        Ok(ids)
    } else {
        Err(invalid("apns.bundle_ids", "holds something that is not a bundle id"))
    }
}
