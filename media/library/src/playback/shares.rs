//! Assets that another part hands out by links of its own.
//!
//! Each such link signs with its own key, which that part is asked for at every request. So its
//! URLs last as long as a viewing, and still end at once with the link.

use futures_util::future::BoxFuture;
use media_model::asset::{Asset, PlaybackUrls};
use proto::error::ErrorCode;

use crate::{
    AssetRecord,
    api::Error,
    playback::{
        Playback,
        access::{Gate, Pass, Visit},
        urls,
    },
};

/// A link that opens an asset just now.
pub struct AssetShare {
    /// The key with which it signs.
    pub key: String,
    /// Whether it gives video as whole files too, and not only as streams.
    pub allows_download: bool,
}

/// What knows the links of assets.
pub trait AssetShares: Send + Sync {
    /// The links that open an asset just now.
    fn of<'a>(&'a self, asset: &'a Asset) -> BoxFuture<'a, Result<Vec<AssetShare>, Error>>;

    /// The keys of the hosts who may play an asset just now. They take longer to find, so they are
    /// asked for only if no link fits.
    fn of_hosts<'a>(&'a self, asset: &'a Asset) -> BoxFuture<'a, Result<Vec<AssetShare>, Error>>;
}

impl Playback {
    /// Sets what is asked about signatures that no key of the library has made. Only the first call
    /// counts.
    pub fn set_shares(&self, shares: Box<dyn AssetShares>) {
        self.shares.get_or_init(|| shares);
    }

    /// As [`Self::own_urls`], for the holder of a link.
    ///
    /// # Errors
    /// As [`Self::urls`].
    pub fn shared_urls(
        &self,
        record: &AssetRecord,
        share: &AssetShare,
        seconds: u64,
    ) -> Result<PlaybackUrls, Error> {
        let pass = self.gate().of_share(share).sign(&record.asset.id, self.now_s() + seconds, None);
        urls::playback_urls(record, &pass, &cluster_http::path_prefix::current())
    }

    /// Admits a visit by the library's keys, or else by a link of its asset.
    pub(crate) async fn admit(&self, gate: &Gate, visit: &Visit<'_>) -> Result<Pass, Error> {
        let now_s = self.now_s();
        let refusal = match gate.admit(visit, now_s) {
            Err(refusal) if refusal.code() == ErrorCode::LinkInvalid => refusal,
            decided => return decided,
        };
        let Some(shares) = self.shares.get().filter(|_| !visit.query.is_empty()) else {
            return Err(refusal);
        };

        // A wrong signature does not learn whether the asset exists.
        let Ok(record) = self.library.record(visit.asset).await else { return Err(refusal) };
        let admit_by = |shares: &[AssetShare]| {
            shares.iter().find_map(|share| gate.of_share(share).admit(visit, now_s).ok())
        };
        if let Some(pass) = admit_by(&shares.of(&record.asset).await?) {
            return Ok(pass);
        }
        admit_by(&shares.of_hosts(&record.asset).await?).ok_or(refusal)
    }
}
