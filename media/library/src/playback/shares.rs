//! Assets that another part hands out by links of its own.
//!
//! Each such link signs with its own key, which that part is asked for at every request. So its
//! URLs last as long as a viewing, and still end at once with the link.

use futures_util::future::BoxFuture;
use media_model::asset::Asset;

use crate::api::Error;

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
