//! The webhooks that a request names, checked and sealed.

use cluster_http::Error;
use livekit_protocol as pb;
use platform_auth::stream_keys;
use proto::egress::{EgressWebhook, Target, spec::WEBHOOKS_MAX};
use reqwest::Url;
use state_machine::outbox::WebhookKind;

use super::{TwirpError, spec::SpecReader};

/// The events of an egress.
const EVENTS: [WebhookKind; 3] =
    [WebhookKind::EgressStarted, WebhookKind::EgressUpdated, WebhookKind::EgressEnded];

impl SpecReader<'_> {
    pub(super) async fn webhooks(
        &self,
        configs: &[pb::WebhookConfig],
    ) -> Result<Vec<EgressWebhook>, TwirpError> {
        if !configs.is_empty() && !self.is_back_end {
            return Err(Error::GrantMissing("roomRecord for all rooms").into());
        }
        if configs.len() > WEBHOOKS_MAX {
            return Err(TwirpError::invalid(&format!(
                "webhooks: there are more than {WEBHOOKS_MAX}"
            )));
        }
        let mut webhooks = Vec::new();
        for (index, config) in configs.iter().enumerate() {
            let invalid = |fault| TwirpError::invalid(&format!("webhooks[{index}].{fault}"));
            webhooks.push(self.webhook(config).await.map_err(invalid)?);
        }
        Ok(webhooks)
    }

    async fn webhook(&self, config: &pb::WebhookConfig) -> Result<EgressWebhook, &'static str> {
        let is_http = Url::parse(&config.url)
            .is_ok_and(|url| matches!(url.scheme(), "http" | "https") && url.has_host());
        if !is_http || config.url.len() > Target::URL_BYTES_MAX {
            return Err("url is no http or https address of up to 2048 bytes");
        }
        if let Some(origin) = &self.state.config.origin
            && origin.refuses_target(&config.url).await
        {
            return Err("url leads to this machine or a private network; \
                        egress.private_networks allows it");
        }

        let keys = &self.state.keys;
        let api_key =
            if config.signing_key.is_empty() { self.api_key } else { &config.signing_key };
        let is_foreign = |own| Some(own) != keys.application_of(api_key);
        if !keys.contains(api_key) || keys.application_of(self.api_key).is_some_and(is_foreign) {
            return Err("signing_key names no API key");
        }
        let target =
            stream_keys::seal_target(keys, self.api_key, &Target { url: config.url.clone() });

        let filter = config.filter_params.clone().unwrap_or_default();
        let is_wanted = |event: &String| match filter.include_events.as_slice() {
            [] => !filter.exclude_events.contains(event),
            included => included.contains(event),
        };
        Ok(EgressWebhook {
            target: target.ok_or("url cannot be encrypted")?,
            api_key: api_key.to_owned(),
            events: EVENTS.iter().map(|kind| kind.event().to_owned()).filter(is_wanted).collect(),
        })
    }
}
