//! The keys with which Stoa signs the URLs of streams and assets.
//!
//! A signature is an MD5 of key, name and expiry, as CDNs expect it, and so cannot say who asked
//! for it. Therefore each API key and each operator, a *maker*, has a signing key of its own, and a
//! URL is tried with the keys of all makers that could have asked for it. When a maker ends, its
//! key leaves these lists, and its URLs end with it.

use alloc::{collections::BTreeMap, string::String, vec::Vec};
use core::fmt;

use serde::{Deserialize, Serialize};

use crate::application::claimant;

/// Who has asked for a signed URL. Edges get it, so variants are append-only.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LinkMaker {
    /// The API key of this name.
    Key(String),
    /// The operator of this name.
    Operator(String),
}

/// The makers' keys for one purpose, such as publishing. Edges get it.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkKeys {
    /// The makers who may ask for any name.
    pub of_cluster: Vec<(LinkMaker, String)>,
    /// By the name of the application.
    pub of_applications: BTreeMap<String, ApplicationLinkKeys>,
    /// The names of the revoked API keys. A key that has only left the files is not among them.
    #[serde(skip)]
    pub revoked: Vec<String>,
}

/// What holds for the names of one application.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApplicationLinkKeys {
    /// Its own API keys.
    pub makers: Vec<(LinkMaker, String)>,
    /// Follows every key that signs one of its names. It is empty until its seed is rotated, so
    /// that a rotation also ends what the cluster's keys have signed for it.
    pub suffix: String,
    /// Why no URL opens its names just now.
    pub refusal: Option<LinkRefusal>,
}

/// Why an application's streams are closed. Edges get it, so variants are append-only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum LinkRefusal {
    /// It is not active.
    #[error("the stream's application is suspended or deleted")]
    Suspended,
    /// Its viewers have had their bytes.
    #[error("the stream's application has reached its limit viewer_bytes_a_month")]
    ViewerBytes,
}

impl LinkKeys {
    /// What holds for a name, if an application owns it.
    #[must_use]
    pub fn of_owner(&self, name: &str) -> Option<&ApplicationLinkKeys> {
        self.of_applications.get(claimant(name)?)
    }

    /// What follows every key that signs a name.
    #[must_use]
    pub fn suffix(&self, name: &str) -> &str {
        self.of_owner(name).map_or("", |owner| &owner.suffix)
    }

    /// The makers who may have asked for a name, with their keys.
    pub fn makers_of(&self, name: &str) -> impl Iterator<Item = &(LinkMaker, String)> {
        self.of_owner(name).into_iter().flat_map(|owner| &owner.makers).chain(&self.of_cluster)
    }
}

impl fmt::Debug for LinkKeys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("LinkKeys(..)")
    }
}
