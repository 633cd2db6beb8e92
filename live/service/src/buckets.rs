//! The buckets that requests may name for the exports of an egress.

use std::{collections::BTreeMap, io, sync::Arc};

use platform_files::{Bucket, S3};

use crate::stream_api::BucketFolder;

/// The bucket of `live.store`, and those of `egress.buckets`. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(crate) struct Buckets {
    /// Each takes whole keys.
    by_name: Arc<BTreeMap<String, Bucket>>,
    /// Where recordings go that name none.
    usual: Option<BucketFolder>,
}

impl Buckets {
    /// Prepares requests to the store's own bucket and to `further` ones, with the store's keys.
    pub(crate) fn open(store: &S3, further: &[String]) -> io::Result<Self> {
        let mut by_name = BTreeMap::new();
        for name in further.iter().chain([&store.bucket]).filter(|name| !name.is_empty()) {
            let s3 = S3 { bucket: name.clone(), folder: String::new(), ..store.clone() };
            by_name.insert(name.clone(), Bucket::open(&s3)?.with_exact_keys());
        }

        let parts = store.folder.split('/').filter(|part| !part.is_empty());
        let folder = parts.flat_map(|part| [part, "/"]).collect();
        let usual = BucketFolder { bucket: store.bucket.clone(), folder };
        Ok(Self {
            by_name: Arc::new(by_name),
            usual: Some(usual).filter(|it| !it.bucket.is_empty()),
        })
    }

    pub(crate) fn get(&self, name: &str) -> Option<&Bucket> {
        self.by_name.get(name)
    }

    /// Where the files go of a request that names this bucket, or none.
    pub(crate) fn folder(&self, name: Option<&str>) -> Option<BucketFolder> {
        let usual = self.usual.clone().filter(|usual| name.is_none_or(|name| name == usual.bucket));
        usual.or_else(|| {
            let bucket = name.filter(|name| self.by_name.contains_key(*name))?.to_owned();
            Some(BucketFolder { bucket, folder: String::new() })
        })
    }
}
