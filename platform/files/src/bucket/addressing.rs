//! Whether requests name the bucket in their host or in their path. Pure.

use serde::{Deserialize, Serialize};

/// What follows the bucket's name in its own host, as in `films.s3.amazonaws.com` or
/// `films.oss-cn-beijing.aliyuncs.com`.
const SERVICE_LABELS: [&str; 4] = ["s3", "cos", "oss", "obs"];
/// Tencent's COS and Alibaba's OSS refuse a bucket in the path.
const HOST_ONLY_DOMAINS: [&str; 2] = [".myqcloud.com", ".aliyuncs.com"];

/// Where requests name the bucket.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Addressing {
    /// In the host if the endpoint is plainly the bucket's own, or that of a store which takes
    /// nothing else. Otherwise in the path.
    #[default]
    Auto,
    /// `https://s3.example.org/BUCKET/KEY`.
    Path,
    /// `https://BUCKET.s3.example.org/KEY`. The endpoint may have the bucket's name already.
    Host,
}

impl Addressing {
    /// The URL of the bucket's own host. `None`: the bucket is named in the path.
    pub(super) fn bucket_url(self, endpoint: &str, bucket: &str) -> Option<String> {
        let (scheme, rest) = endpoint.trim_end_matches('/').split_once("://")?;
        let host = rest.split([':', '/']).next()?.to_ascii_lowercase();
        let service_host = host.strip_prefix(&format!("{bucket}."));

        let is_in_host = match self {
            Self::Path => false,
            Self::Host => true,
            // The name alone proves nothing: `media.example.org` may serve a bucket `media` by
            // path. Nor does the domain: at another bucket's host, `bucket` serves as a folder.
            Self::Auto => {
                let is_host_only = HOST_ONLY_DOMAINS.iter().any(|domain| host.ends_with(domain));
                service_host.is_some_and(begins_with_service)
                    || (is_host_only && begins_with_service(&host))
            }
        };
        is_in_host.then(|| match service_host {
            Some(_) => format!("{scheme}://{rest}"),
            None => format!("{scheme}://{bucket}.{rest}"),
        })
    }
}

fn begins_with_service(host: &str) -> bool {
    host.split_once(['.', '-']).is_some_and(|(label, _)| SERVICE_LABELS.contains(&label))
}

#[cfg(test)]
mod tests {
    use super::Addressing::{Auto, Host, Path};

    #[test]
    fn the_bucket_is_named_once_and_where_its_store_wants_it() {
        let cos = "https://films.cos.ap-guangzhou.myqcloud.com";
        let amazon = "https://films.s3-eu-west-1.amazonaws.com";
        for (addressing, endpoint, expected) in [
            (Auto, cos, Some(cos)),
            (Auto, "https://cos.ap-guangzhou.myqcloud.com/", Some(cos)),
            (Auto, amazon, Some(amazon)),
            (Auto, "https://other-125.cos.ap-guangzhou.myqcloud.com", None),
            (Auto, "https://s3.example.org", None),
            (Auto, "https://films.example.org", None),
            (Auto, "https://films.cosmos.example", None),
            (Auto, "http://127.0.0.1:9000", None),
            (Auto, "", None),
            (Host, "http://store.example:9000", Some("http://films.store.example:9000")),
            (Host, "https://films.example.org/", Some("https://films.example.org")),
            (Path, cos, None),
        ] {
            assert_eq!(addressing.bucket_url(endpoint, "films").as_deref(), expected, "{endpoint}");
        }
    }
}
