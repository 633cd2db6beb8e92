//! The signature in an upload's URL, which stands in for a token. Pure.
//!
//! Nothing is stored. The back end has described the asset when it created it, and the asset takes
//! one original, so a signature needs only the asset, a deadline and the limits. It is made with
//! the key of its *maker*, an API key or an operator, and ends with that maker.

use std::fmt;

use media_model::unit::Timestamp;
use platform_auth::secret::{Secret, Secrets};
use proto::link_keys::LinkMaker;

use crate::{
    api::AssetLinkKeys,
    ingest::limits::{UploadKind, UploadLimits},
};

const PURPOSE: &str = "library upload";

/// What a signature allows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct UploadGrant {
    pub(crate) asset: String,
    /// The id of a deleted asset can come back, and its signatures must not.
    pub(crate) created_at: Timestamp,
    /// For how long after that an upload may begin. One that has begun may go on.
    pub(crate) seconds: u64,
    pub(crate) limits: UploadLimits,
}

impl UploadGrant {
    pub(crate) const fn expires_at(&self) -> Timestamp {
        Timestamp(self.created_at.0.saturating_add(self.seconds.saturating_mul(1_000)))
    }

    /// The value of the parameter `signature`. Clients of tus take what follows the last slash of
    /// an upload's URL for its id, so it ends with a slash and that id.
    pub(crate) fn sign(&self, keys: &AssetLinkKeys, maker: &LinkMaker) -> String {
        let own = keys.preview.of_cluster.iter().find(|(known, _)| known == maker);
        let secret = own.map_or_else(|| keys.secrets.current.clone(), |(_, key)| Secret::from(key));

        let terms = self.to_string();
        let mac = secret.mac(PURPOSE, &[self.asset.as_bytes(), terms.as_bytes()]);
        format!("{terms}.{}/{}", hex::encode(mac), self.asset)
    }

    /// What a signature allows of an asset, and its maker unless the shared key has made it.
    pub(crate) fn verify<'a>(
        keys: &'a AssetLinkKeys,
        asset: &str,
        signature: &str,
    ) -> Option<(Self, Option<&'a LinkMaker>)> {
        let (terms, mac) = signature.strip_suffix(asset)?.strip_suffix('/')?.rsplit_once('.')?;
        let grant = Self::parse(asset, terms)?;
        let mac = hex::decode(mac).ok()?;

        let parts = [asset.as_bytes(), terms.as_bytes()];
        if keys.secrets.verify(PURPOSE, &parts, &mac) {
            return Some((grant, None));
        }
        let (maker, _) = keys.preview.of_cluster.iter().find(|(_, key)| {
            Secrets { current: Secret::from(key), earlier: Vec::new() }
                .verify(PURPOSE, &parts, &mac)
        })?;
        Some((grant, Some(maker)))
    }

    fn parse(asset: &str, terms: &str) -> Option<Self> {
        let mut terms = terms.split('.');
        let created_at = Timestamp(terms.next()?.parse().ok()?);
        let seconds = terms.next()?.parse().ok()?;
        let bytes_max = Some(terms.next()?.parse().ok()?).filter(|bytes| *bytes > 0);
        let limits = UploadLimits { bytes_max, kind: UploadKind::named(terms.next()?) };
        Some(Self { asset: asset.into(), created_at, seconds, limits })
    }
}

/// The terms as a signature has them.
impl fmt::Display for UploadGrant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let bytes_max = self.limits.bytes_max.unwrap_or(0);
        let kind = self.limits.kind.map_or("any", UploadKind::name);
        write!(f, "{}.{}.{bytes_max}.{kind}", self.created_at.0, self.seconds)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use proto::link_keys::LinkKeys;

    use super::{
        AssetLinkKeys, LinkMaker, Secret, Secrets, Timestamp, UploadGrant, UploadKind, UploadLimits,
    };

    fn keys(makers: &[&str]) -> AssetLinkKeys {
        let key = |name: &&str| (LinkMaker::Key((*name).into()), format!("key of {name}"));
        let of_cluster = makers.iter().map(key).collect();
        AssetLinkKeys {
            secrets: Secrets { current: Secret::from("shared"), earlier: Vec::new() },
            play: Arc::default(),
            preview: Arc::new(LinkKeys { of_cluster, ..LinkKeys::default() }),
        }
    }

    fn grant() -> UploadGrant {
        let limits = UploadLimits { bytes_max: Some(500), kind: Some(UploadKind::Video) };
        UploadGrant { asset: "AS_1".into(), created_at: Timestamp(7), seconds: 60, limits }
    }

    #[test]
    fn a_signature_holds_only_for_its_asset_and_its_terms() {
        let keys = keys(&["site"]);
        let maker = LinkMaker::Key("site".into());
        let signature = grant().sign(&keys, &maker);
        assert_eq!(UploadGrant::verify(&keys, "AS_1", &signature), Some((grant(), Some(&maker))));

        assert_eq!(UploadGrant::verify(&keys, "AS_2", &signature.replace("AS_1", "AS_2")), None);
        for terms in ["8.60.500.video", "7.61.500.video", "7.60.0.video", "7.60.500.any"] {
            let changed = signature.replace("7.60.500.video", terms);
            assert_eq!(UploadGrant::verify(&keys, "AS_1", &changed), None, "{terms}");
        }
    }

    #[test]
    fn a_signature_ends_with_its_maker() {
        let maker = LinkMaker::Key("site".into());
        let signature = grant().sign(&keys(&["other", "site"]), &maker);
        assert_eq!(UploadGrant::verify(&keys(&["other"]), "AS_1", &signature), None);

        let shared = grant().sign(&keys(&[]), &maker);
        assert_eq!(UploadGrant::verify(&keys(&["site"]), "AS_1", &shared), Some((grant(), None)));
    }
}
