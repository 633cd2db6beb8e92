//! Firebase Cloud Messaging, HTTP v1.

pub(crate) mod answer;
pub(crate) mod oauth;
pub(crate) mod payload;

use proto::time::LogTime;
use url::Url;

use self::{
    answer::{Refusal, Remedy},
    oauth::Account,
};
use crate::providers::{
    ConfigError, FcmConfig, Notification, Report,
    config::required,
    content::Size,
    http::{self, Client, Peer, Request, Roots, Verdict},
};

/// The client of one project.
pub(crate) struct Fcm {
    account: Account,
    url: Url,
    client: Client,
    /// Whether alerts for iOS have a `loc-key`.
    localize: bool,
}

impl Fcm {
    pub(crate) fn new(
        config: &FcmConfig,
        localize: bool,
        roots: &Roots,
    ) -> Result<Option<Self>, ConfigError> {
        if config.service_account_file.is_empty() {
            return Ok(None);
        }
        let account = Account::read(&config.service_account_file)?;
        let path = ["v1", "projects", &account.project_id, "messages:send"];
        let url = http::extend(&required("fcm.url", &config.url)?, &path);
        Ok(Some(Self { account, url, client: Client::new(Peer::Trusted, roots), localize }))
    }

    pub(crate) async fn send(&self, to: &str, push: &Notification, now: LogTime) -> Report {
        if push.is_test() {
            self.account.forget_failure().await;
        }
        let (mut size, mut tried) = (Size::Whole, Vec::new());
        loop {
            let token = match self.account.token(&self.client, now).await {
                Ok(token) => token,
                Err(report) => return report.at(&self.url),
            };
            let request = self.request(&token, payload::body(to, push, size, self.localize, now));
            let answer = match self.client.post(request, now).await {
                Ok(answer) => answer,
                Err(failure) => return Report::from(failure).at(&self.url),
            };
            let refusal = Refusal::of(&answer);
            match answer::classify(&answer, &refusal) {
                Verdict::Retry(remedy, _) if !tried.contains(&remedy) => {
                    tried.push(remedy);
                    match remedy {
                        Remedy::WithoutText => size = Size::Bare,
                        Remedy::NewToken => self.account.forget(&token).await,
                    }
                }
                Verdict::Retry(_, outcome) | Verdict::Done(outcome) => {
                    return answer.report(outcome, &refusal.reason()).at(&self.url);
                }
            }
        }
    }

    fn request(&self, token: &str, body: Vec<u8>) -> Request {
        let headers = vec![
            ("content-type", "application/json".to_owned()),
            ("authorization", format!("Bearer {token}")),
        ];
        Request { url: self.url.clone(), headers, body }
    }
}
