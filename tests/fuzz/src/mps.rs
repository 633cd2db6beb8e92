//! Requests to the endpoint for clients of the MPS API.

use media_compat::{Authorization, Buckets};
use media_model::unit::Timestamp;

/// Every bucket is a location of the same name.
struct AnyBucket;

impl Buckets for AnyBucket {
    fn location(&self, bucket: &str) -> Option<String> {
        Some(bucket.to_owned())
    }

    fn bucket(&self, location: &str) -> (String, String) {
        (location.to_owned(), String::new())
    }
}

/// An action's name, a line feed, and its body.
pub fn request(data: &[u8]) {
    let mut parts = data.splitn(2, |byte| *byte == b'\n');
    let action = String::from_utf8_lossy(parts.next().unwrap_or_default());
    if let Err(failure) = media_compat::check(&AnyBucket, &action, parts.next().unwrap_or_default())
    {
        let code = failure.code();
        assert!(code.split('.').count() <= 2 && code.is_ascii(), "{code} is no code of the API");
    }
}

/// Headers, one on each line. None is signed with this secret.
pub fn signature(data: &[u8]) {
    let text = String::from_utf8_lossy(data);
    let header = |line: &str| {
        let (name, value) = line.split_once(':')?;
        Some((name.parse().ok()?, value.parse().ok()?))
    };
    let headers = text.lines().filter_map(header).collect();
    if let Ok(authorization) = Authorization::parse(&headers) {
        let verified = authorization.verify("secret", b"{}", Timestamp(1_800_000_000_000), true);
        assert!(verified.is_err(), "a forged signature is accepted");
    }
}
