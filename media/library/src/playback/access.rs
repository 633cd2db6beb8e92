//! Who may play an asset, and how long the answer may be cached. Pure.

use std::{net::IpAddr, sync::Arc};

use axum::http::uri::Authority;
use live_core::url_signing::{
    AccessDenied, AccessRequest, AccessRules, Action, Protocol, StreamAccess,
};
use media_model::{
    asset::Asset, publication::PublicationState, review::ReviewState, unit::Timestamp,
};
use platform_auth::secret::Secret;
use proto::{
    error::{ErrorCode, NodeError},
    link_keys::LinkMaker,
};

use crate::{
    api::{AssetLinkKeys, Error},
    playback::{AssetShare, Config, viewer_claim::ViewerClaim},
};

/// So long may a cache give out an asset that was deleted, blocked or encrypted since.
pub(crate) const MEDIA_AGE_S_MAX: u64 = 3_600;
/// Manifests change when renditions or subtitles arrive.
pub(crate) const MANIFEST_AGE_S_MAX: u64 = 10;

/// The rules in force.
pub(crate) struct Gate {
    viewers: StreamAccess,
    /// Its keys are never those of the configuration, which back ends sign viewers' URLs with.
    previews: StreamAccess,
    /// What the passes of `viewers` give.
    kind: PassKind,
    /// Whom the passes that it signs name.
    signs_for: Option<ViewerClaim>,
}

/// Who has signed a viewer's pass.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PassKind {
    Library,
    /// A link that may end at any time, so that no shared cache may answer for it.
    Share {
        allows_download: bool,
    },
}

/// What a request shows.
pub(crate) struct Visit<'a> {
    pub(crate) asset: &'a str,
    pub(crate) query: &'a str,
    pub(crate) referer: Option<&'a str>,
    pub(crate) address: IpAddr,
}

/// The right to play one asset.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Pass {
    /// The query that signs URLs; empty where playback is open.
    pub(crate) token: String,
    /// In Unix seconds; `None` without a signature.
    pub(crate) until_s: Option<u64>,
    /// Whether the URL alone decides, so that shared caches may answer.
    is_public: bool,
    /// Whether it is the owner's, which also opens a withheld or unpublished asset, and evidence.
    pub(crate) is_preview: bool,
    /// Whom it names. The caller must check that they have not been revoked since.
    pub(crate) viewer: Option<ViewerClaim>,
    kind: PassKind,
}

impl Gate {
    pub(crate) fn new(config: &Config, links: &AssetLinkKeys, is_dev: bool) -> Self {
        let derived = |purpose: &'static str| {
            let derive = |secret: &Secret| hex::encode(secret.mac(purpose, &[]));
            links.secrets.all().map(derive).collect()
        };
        let play = AccessRules {
            keys: if config.keys.is_empty() {
                derived("library play")
            } else {
                config.keys.clone()
            },
            links: Arc::clone(&links.play),
            open: config.open || is_dev,
            referers: config.referers.clone(),
            addresses: config.addresses.clone(),
            addresses_denied: config.addresses_denied.clone(),
        };
        let preview = AccessRules {
            keys: derived("library preview"),
            links: Arc::clone(&links.preview),
            ..AccessRules::default()
        };
        Self {
            viewers: StreamAccess { play, ..StreamAccess::default() },
            previews: StreamAccess { play: preview, ..StreamAccess::default() },
            kind: PassKind::Library,
            signs_for: None,
        }
    }

    /// The same rules for viewers, with the key of a link in place of the library's.
    pub(crate) fn of_share(&self, share: &AssetShare) -> Self {
        let keys = vec![share.key.clone()];
        let play = AccessRules { keys, open: false, ..self.viewers.play.clone() };
        Self {
            viewers: StreamAccess { play, ..StreamAccess::default() },
            previews: StreamAccess::default(),
            kind: PassKind::Share { allows_download: share.allows_download },
            signs_for: None,
        }
    }

    /// Where referers are restricted, also admits the node's own pages under this host and port.
    /// The player's page itself says who may frame it.
    pub(crate) fn with_own_pages(mut self, authority: Option<&str>) -> Self {
        let host = authority.and_then(|authority| authority.parse::<Authority>().ok());
        if let Some(host) = host.filter(|_| !self.viewers.play.referers.is_empty()) {
            self.viewers.play.referers.push(host.host().trim_matches(['[', ']']).into());
        }
        self
    }

    /// Has the passes that it signs name a viewer.
    pub(crate) fn for_viewer(self, signs_for: Option<ViewerClaim>) -> Self {
        Self { signs_for, ..self }
    }

    pub(crate) fn sign(&self, asset: &str, until_s: u64, maker: Option<&LinkMaker>) -> Pass {
        self.sign_by(&self.viewers.play, asset, until_s, maker)
    }

    pub(crate) fn sign_preview(
        &self,
        asset: &str,
        until_s: u64,
        maker: Option<&LinkMaker>,
    ) -> Pass {
        Pass { is_preview: true, ..self.sign_by(&self.previews.play, asset, until_s, maker) }
    }

    fn sign_by(
        &self,
        rules: &AccessRules,
        asset: &str,
        until_s: u64,
        maker: Option<&LinkMaker>,
    ) -> Pass {
        let sign = |name: &str| rules.sign(name, until_s, maker).unwrap_or_default();
        self.pass(&match &self.signs_for {
            Some(viewer) => viewer.add_to(&sign(&viewer.signed_name(asset))),
            None => sign(asset),
        })
    }

    pub(crate) fn admit(&self, visit: &Visit<'_>, now_s: u64) -> Result<Pass, Error> {
        let Visit { asset, query, referer, address } = *visit;
        let claimed = signature_in(query).and_then(|(secret, time)| {
            let (md5, viewer) = ViewerClaim::split(secret)?;
            Some((viewer.signed_name(asset), format!("txSecret={md5}&txTime={time}")))
        });
        let (stream, signed) =
            claimed.as_ref().map_or((asset, query), |(name, own)| (name.as_str(), own.as_str()));
        let request = AccessRequest {
            action: Action::Play,
            protocol: Protocol::Hls,
            app: None,
            stream,
            query: signed,
            referer,
            address: Some(address),
        };
        let checked = self.viewers.check(&request, now_s);
        if checked.is_err() && self.previews.check(&request, now_s).is_ok() {
            return Ok(Pass { is_preview: true, ..self.pass(query) });
        }

        checked.map_err(|denied| match denied {
            AccessDenied::Name | AccessDenied::Application => {
                NodeError::from(ErrorCode::AssetNotFound)
            }
            AccessDenied::Referer | AccessDenied::Address | AccessDenied::Owner(_) => {
                NodeError::new(denied.code_or(ErrorCode::NotPermitted), denied)
            }
            AccessDenied::Unsigned
            | AccessDenied::Forged
            | AccessDenied::ForgedDate
            | AccessDenied::Expired => NodeError::new(ErrorCode::LinkInvalid, denied),
        })?;
        Ok(self.pass(query))
    }

    /// Only the signature goes into manifests: the rest of a query is anybody's text.
    fn pass(&self, query: &str) -> Pass {
        let signature = signature_in(query);
        let viewer = signature.and_then(|(secret, _)| Some(ViewerClaim::split(secret)?.1));
        Pass {
            token: signature
                .map(|(secret, time)| format!("txSecret={secret}&txTime={time}"))
                .unwrap_or_default(),
            until_s: signature.and_then(|(_, time)| u64::from_str_radix(time, 16).ok()),
            is_public: self.viewers.play.is_cacheable()
                && self.kind == PassKind::Library
                && viewer.is_none(),
            is_preview: false,
            viewer,
            kind: self.kind,
        }
    }
}

impl Pass {
    /// Refuses a viewer an asset that is held, blocked or unpublished, whenever the signature was
    /// made.
    pub(crate) fn check_asset(&self, asset: &Asset) -> Result<(), Error> {
        let cause = match asset.review.as_ref().map(|review| review.state) {
            _ if self.is_preview => return Ok(()),
            None | Some(ReviewState::Passed | ReviewState::Marked) => {
                return check_published(asset);
            }
            Some(ReviewState::Held) => "the asset waits for its review",
            Some(ReviewState::Blocked) => "the asset is blocked",
        };
        Err(NodeError::new(ErrorCode::AssetWithheld, cause).into())
    }

    /// Whether it gives video as whole files, and not only as streams.
    pub(crate) fn allows_download(&self) -> bool {
        self.kind != PassKind::Share { allows_download: false }
    }

    /// What follows a path to sign it.
    pub(crate) fn suffix(&self) -> String {
        if self.token.is_empty() { String::new() } else { format!("?{}", self.token) }
    }

    /// `Cache-Control` for an answer that outlives neither the signature nor the asset.
    pub(crate) fn cache_control(
        &self,
        age_s_max: u64,
        expires_at: Option<Timestamp>,
        now_s: u64,
    ) -> String {
        if self.is_preview {
            return "no-store".into();
        }

        let ends = self.until_s.into_iter().chain(expires_at.map(|time| time.0 / 1_000));
        let age_s = ends.map(|end_s| end_s.saturating_sub(now_s)).fold(age_s_max, u64::min);
        format!(
            "{}, max-age={age_s}, must-revalidate",
            if self.is_public { "public" } else { "private" }
        )
    }
}

fn check_published(asset: &Asset) -> Result<(), Error> {
    let Some(publication) = asset.publication.as_ref().filter(|_| !asset.is_published()) else {
        return Ok(());
    };

    let cause = match (publication.state, &asset.replaces) {
        (_, Some(target)) => &format!("the asset is a replacement, which viewers get as {target}"),
        (PublicationState::Stopped, _) => "the asset is unpublished; its publication has a fault",
        _ if publication.manual => "the asset is unpublished, until a request publishes it",
        _ => "the asset is unpublished until its tasks have ended; wait for asset_published",
    };
    Err(NodeError::new(ErrorCode::AssetNotReady, cause).into())
}

/// The `txSecret` and `txTime` of a query.
fn signature_in(query: &str) -> Option<(&str, &str)> {
    let digits = |name| {
        parameter(query, name).filter(|text| text.bytes().all(|byte| byte.is_ascii_hexdigit()))
    };
    digits("txSecret").or_else(|| digits("txSerect")).zip(digits("txTime"))
}

/// The first value of a parameter, as it was sent.
pub(crate) fn parameter<'a>(query: &'a str, name: &str) -> Option<&'a str> {
    query.split('&').find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='))
}

#[cfg(test)]
mod tests {
    use media_model::review::AssetReview;
    use platform_auth::secret::Secrets;

    use super::{Arc, Asset, AssetLinkKeys, Config, Gate, ReviewState, Secret, Timestamp, Visit};

    fn gate(config: &Config, current: &str, earlier: &[&str]) -> Gate {
        let earlier = earlier.iter().map(Secret::from).collect();
        let secrets = Secrets { current: Secret::from(current), earlier };
        let links = AssetLinkKeys { secrets, play: Arc::default(), preview: Arc::default() };
        Gate::new(config, &links, false)
    }

    fn visit<'a>(asset: &'a str, query: &'a str) -> Visit<'a> {
        Visit { asset, query, referer: None, address: [192, 0, 2, 7].into() }
    }

    #[test]
    fn a_signature_holds_for_its_asset_and_time_and_through_a_change_of_the_secret() {
        let pass = gate(&Config::default(), "old", &[]).sign("AS_1", 100, None);
        let rotated = gate(&Config::default(), "new", &["old"]);
        assert_eq!(rotated.admit(&visit("AS_1", &pass.token), 100), Ok(pass.clone()));
        assert!(rotated.admit(&visit("AS_1", &pass.token), 101).is_err());
        assert!(rotated.admit(&visit("AS_2", &pass.token), 100).is_err());
    }

    #[test]
    fn only_a_preview_of_its_own_opens_a_blocked_asset_and_nothing_keeps_the_answer() {
        let review = AssetReview { state: ReviewState::Blocked, classifier: None, decision: None };
        let blocked = Asset { review: Some(review), ..Asset::default() };
        let gate = gate(&Config { open: true, ..Config::default() }, "secret", &[]);
        let opens = |asset, query: &str, now_s| {
            gate.admit(&visit(asset, query), now_s)
                .and_then(|pass| pass.check_asset(&blocked))
                .is_ok()
        };

        let preview = gate.sign_preview("AS_1", 100, None);
        assert!(opens("AS_1", &preview.token, 100));
        assert!(!opens("AS_1", &preview.token, 101));
        assert!(!opens("AS_2", &preview.token, 100));
        assert!(!opens("AS_1", &gate.sign("AS_1", 100, None).token, 100));
        assert!(!opens("AS_1", "", 100));
        assert_eq!(preview.cache_control(3_600, None, 0), "no-store");
    }

    #[test]
    fn nothing_of_a_query_but_a_signature_is_repeated() {
        let open = gate(&Config { open: true, ..Config::default() }, "secret", &[]);
        assert_eq!(open.admit(&visit("AS_1", "txSecret=%22&other=1"), 0).unwrap().suffix(), "");
    }

    #[test]
    fn an_answer_is_cached_no_longer_than_its_signature_and_its_asset_last() {
        let pass = gate(&Config::default(), "secret", &[]).sign("AS_1", 5_000, None);
        for (expires_at, now_s, age_s) in
            [(None, 0, 3_600), (None, 4_000, 1_000), (Some(Timestamp(9_000)), 2, 7)]
        {
            let expected = format!("public, max-age={age_s}, must-revalidate");
            assert_eq!(pass.cache_control(3_600, expires_at, now_s), expected);
        }
    }
}
