//! From the settings and the `AWS_` variables to the clients of a bucket.

use std::{ffi::OsString, io, sync::Arc, time::Duration};

use hyper::{Method, Uri};
use object_store::{
    Certificate, ClientOptions, RetryConfig,
    aws::{AmazonS3, AmazonS3Builder, AmazonS3ConfigKey},
    client::{HttpClient, HttpError, HttpRequest, HttpRequestBody},
};

use super::{
    Addressing, S3,
    failure::Wording,
    signer::{Signer, unsent},
    transport::{Connector, Session, StoreClient, read_answer},
};

/// A failed request is retried for this long; then the caller gets the error.
const TRIED_FOR: Duration = Duration::from_secs(20);
/// The library's region if none is given.
const DEFAULT_REGION: &str = "us-east-1";
/// What a file of secrets, or one of variables from Windows, leaves after a value.
const LINE_ENDS: [char; 2] = ['\r', '\n'];
const ENDPOINT_KEYS: [AmazonS3ConfigKey; 2] =
    [AmazonS3ConfigKey::S3Endpoint, AmazonS3ConfigKey::Endpoint];

/// The way to a bucket, for the requests that the library lacks and for its errors.
#[derive(Debug)]
pub(super) struct Connection {
    client: HttpClient,
    /// What the keys follow.
    bucket_url: String,
    pub(super) session: Arc<Session>,
    pub(super) wording: Wording,
    /// Whether files may lie below a folder of the bucket's name. A client that names the bucket
    /// in the path, although the endpoint is the bucket's own host, stores them there.
    pub(super) may_have_nested_keys: bool,
}

impl Connection {
    /// Makes no request. Also returns the library's client.
    pub(super) fn open(
        s3: &S3,
        variables: &[(OsString, OsString)],
    ) -> io::Result<(Self, AmazonS3)> {
        let mut builder = configured(s3, variables)?;
        let endpoint = ENDPOINT_KEYS.iter().find_map(|key| builder.get_config_value(key));
        let endpoint = endpoint.as_deref().map(whole_endpoint).transpose()?.unwrap_or_default();
        let own_host = s3.addressing.bucket_url(&endpoint, &s3.bucket);
        if !endpoint.is_empty() {
            let url = own_host.as_ref().unwrap_or(&endpoint);
            builder = builder.with_config(AmazonS3ConfigKey::S3Endpoint, url);
        }
        if own_host.is_some() || s3.addressing != Addressing::Auto {
            builder = builder.with_virtual_hosted_style_request(s3.addressing != Addressing::Path);
        }

        let region = builder.get_config_value(&AmazonS3ConfigKey::Region);
        let region = region.unwrap_or_else(|| DEFAULT_REGION.into());
        let is_anonymous = is_set(&builder, AmazonS3ConfigKey::SkipSignature);
        let bucket_url = bucket_url(&builder, &s3.bucket, &region);

        let connector = Connector::new(&s3.bucket);
        let built = builder.with_http_connector(connector.clone()).build();
        let objects =
            built.map_err(|error| io::Error::other(platform_outbound::explain(&error)))?;
        let StoreClient { client, session } =
            connector.last().ok_or_else(|| io::Error::other("there is no HTTP client"))?;
        let credentials = (!is_anonymous).then(|| Arc::clone(objects.credentials()));
        session.signer.get_or_init(|| Signer { credentials, region: region.clone() });

        let authority = bucket_url.split('/').nth(2).unwrap_or_default();
        let host = authority.rsplit('@').next().unwrap_or_default().to_owned();
        let has_own_keys = !s3.access_key.is_empty();
        let wording = Wording { host, bucket: s3.bucket.clone(), region, has_own_keys };
        let may_have_nested_keys = own_host == Some(endpoint);
        Ok((Self { client, bucket_url, session, wording, may_have_nested_keys }, objects))
    }

    /// Makes a request without a body, once, and returns the answer. An empty key means the bucket.
    pub(super) async fn call(
        &self,
        method: Method,
        key: &str,
        query: &[(&str, &str)],
    ) -> io::Result<String> {
        let pairs = query.iter().map(|(name, value)| format!("{name}={}", encode(value, b"")));
        let query = pairs.collect::<Vec<_>>().join("&");
        let slash = if key.is_empty() { "" } else { "/" };
        let url = format!("{}{slash}{}?{query}", self.bucket_url, encode(key, b"/"));

        match self.exchange(method, &url).await {
            Ok((200..300, body)) => Ok(body),
            Ok((status, body)) => Err(io::Error::other(self.wording.refused(status, &body))),
            Err(error) => Err(self.wording.unanswered(&error)),
        }
    }

    async fn exchange(&self, method: Method, url: &str) -> Result<(u16, String), HttpError> {
        let mut request = HttpRequest::new(HttpRequestBody::empty());
        *request.method_mut() = method;
        *request.uri_mut() = url.parse::<Uri>().map_err(unsent)?;
        if let Some(signer) = self.session.signer.get() {
            signer.sign(&mut request).await?;
        }

        let response = self.client.execute(request).await?;
        Ok((response.status().as_u16(), read_answer(response.into_body()).await?))
    }
}

fn configured(s3: &S3, variables: &[(OsString, OsString)]) -> io::Result<AmazonS3Builder> {
    let retry = RetryConfig { retry_timeout: TRIED_FOR, ..RetryConfig::default() };
    let mut builder = environment(s3, variables)?
        .with_bucket_name(&s3.bucket)
        .with_retry(retry)
        // Files are deleted one by one, and not every store has the call for many.
        .with_disable_bulk_delete(true);
    if !s3.region.is_empty() {
        builder = builder.with_region(s3.region.trim());
    }
    if !s3.access_key.is_empty() {
        builder = builder.with_access_key_id(s3.access_key.trim());
        builder = builder.with_secret_access_key(s3.secret_key.trim_end_matches(LINE_ENDS));
    }
    if !s3.endpoint.is_empty() {
        // Without encryption only if the URL says so.
        let is_plain = s3.endpoint.starts_with("http://");
        builder = builder.with_endpoint(&s3.endpoint).with_allow_http(is_plain);
    }

    // The library panics if it cannot put one of these into a header.
    for key in [AmazonS3ConfigKey::AccessKeyId, AmazonS3ConfigKey::Region, AmazonS3ConfigKey::Token]
    {
        if builder.get_config_value(&key).is_some_and(|value| value.contains(char::is_control)) {
            return Err(io::Error::other(format!("{} has a line break within it", key.as_ref())));
        }
    }
    Ok(builder)
}

/// What the `AWS_` variables say; no file of `~/.aws` is read. With keys of one's own nothing
/// counts that belongs to others: a session token, or the address of another store.
fn environment(s3: &S3, variables: &[(OsString, OsString)]) -> io::Result<AmazonS3Builder> {
    let is_others = |key: &AmazonS3ConfigKey| match key {
        AmazonS3ConfigKey::Token => !s3.access_key.is_empty(),
        AmazonS3ConfigKey::Endpoint | AmazonS3ConfigKey::S3Endpoint => {
            !s3.access_key.is_empty() || !s3.endpoint.is_empty()
        }
        _ => false,
    };
    let said = variables.iter().filter_map(|(name, value)| {
        let name = name.to_str().filter(|name| name.starts_with("AWS_"))?;
        let key: AmazonS3ConfigKey = name.to_ascii_lowercase().parse().ok()?;
        Some((key, value.to_str()?.trim_end_matches(LINE_ENDS)))
    });
    let said = said.filter(|(key, _)| !is_others(key));
    // A template may leave a variable empty.
    let said = said.filter(|(key, value)| !(value.is_empty() && ENDPOINT_KEYS.contains(key)));

    // The library limits a request as a whole, which a slow line exceeds.
    let options = ClientOptions::new().with_timeout_disabled();
    let options =
        authorities(variables)?.into_iter().fold(options, ClientOptions::with_root_certificate);
    let builder = AmazonS3Builder::new().with_client_options(options);
    Ok(said.fold(builder, |builder, (key, value)| builder.with_config(key, value)))
}

/// The certificates of `AWS_CA_BUNDLE`, which are trusted beside the system's.
fn authorities(variables: &[(OsString, OsString)]) -> io::Result<Vec<Certificate>> {
    let named = variables.iter().find(|(name, path)| name == "AWS_CA_BUNDLE" && !path.is_empty());
    let Some((_, path)) = named else { return Ok(Vec::new()) };
    let unusable = |cause: String| {
        io::Error::other(format!("AWS_CA_BUNDLE names {}, {cause}", path.display()))
    };

    let pem =
        std::fs::read(path).map_err(|error| unusable(format!("which cannot be read: {error}")))?;
    let found = Certificate::from_pem_bundle(&pem).ok().filter(|found| !found.is_empty());
    found.ok_or_else(|| unusable("which has no certificate in PEM form".into()))
}

/// Providers show their endpoint as a bare host, which means HTTPS.
fn whole_endpoint(given: &str) -> io::Result<String> {
    let given = given.trim_end_matches('/');
    let url = if given.contains("://") { given.to_owned() } else { format!("https://{given}") };
    // The library panics at a URL that either of its two parsers refuses.
    let is_http = url.parse::<Uri>().is_ok_and(|uri| {
        let has_port = uri.authority().is_some_and(|all| !all.as_str().ends_with(all.host()));
        matches!(uri.scheme_str(), Some("http" | "https"))
            && uri.host().is_some_and(|host| !host.is_empty())
            && has_port == uri.port().is_some()
    });
    if is_http {
        Ok(url)
    } else {
        Err(io::Error::other("the endpoint is no URL like https://s3.example.org"))
    }
}

/// As the library makes it, which does not tell.
fn bucket_url(builder: &AmazonS3Builder, bucket: &str, region: &str) -> String {
    let is_in_host = is_set(builder, AmazonS3ConfigKey::VirtualHostedStyleRequest);
    match (builder.get_config_value(&AmazonS3ConfigKey::S3Endpoint), is_in_host) {
        (Some(url), true) => url,
        (Some(endpoint), false) => format!("{endpoint}/{bucket}"),
        (None, true) => format!("https://{bucket}.s3.{region}.amazonaws.com"),
        (None, false) => format!("https://s3.{region}.amazonaws.com/{bucket}"),
    }
}

fn is_set(builder: &AmazonS3Builder, key: AmazonS3ConfigKey) -> bool {
    let value = builder.get_config_value(&key).unwrap_or_default().to_ascii_lowercase();
    matches!(value.as_str(), "1" | "true" | "on" | "yes" | "y")
}

/// Percent-encodes as a signature demands: all but RFC 3986's unreserved characters, and `spared`.
fn encode(text: &str, spared: &[u8]) -> String {
    let encoded = |byte: u8| {
        if byte.is_ascii_alphanumeric() || b"-._~".contains(&byte) || spared.contains(&byte) {
            char::from(byte).to_string()
        } else {
            format!("%{byte:02X}")
        }
    };
    text.bytes().map(encoded).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_of_ones_own_are_not_mixed_with_a_session_of_the_environment() {
        let said = [
            ("AWS_SESSION_TOKEN", "of somebody's shell"),
            ("AWS_ENDPOINT_URL", "https://other.example"),
            ("AWS_REGION", "eu-central-1"),
        ]
        .map(|(name, value)| (name.into(), value.into()));
        let value = |s3: &S3, key| environment(s3, &said).unwrap().get_config_value(&key);
        let own = S3 { access_key: "id".into(), secret_key: "secret".into(), ..S3::default() };
        assert_eq!(value(&own, AmazonS3ConfigKey::Token), None);
        assert_eq!(value(&own, AmazonS3ConfigKey::Endpoint), None);
        assert_eq!(value(&own, AmazonS3ConfigKey::Region).as_deref(), Some("eu-central-1"));
        let none = S3::default();
        assert!(value(&none, AmazonS3ConfigKey::Token).is_some());
        assert!(value(&none, AmazonS3ConfigKey::Endpoint).is_some());
    }

    #[test]
    fn a_line_end_after_a_key_is_dropped_and_one_within_it_is_refused() {
        let key = |text: &str| {
            let builder = configured(&S3::default(), &[("AWS_ACCESS_KEY_ID".into(), text.into())]);
            builder.ok()?.get_config_value(&AmazonS3ConfigKey::AccessKeyId)
        };
        assert_eq!([key("id\r"), key("i\nd")], [Some("id".to_owned()), None]);
    }

    #[test]
    fn a_bare_host_means_https_and_what_is_no_url_is_refused() {
        assert_eq!(whole_endpoint("s3.example.org/").unwrap(), "https://s3.example.org");
        assert_eq!(whole_endpoint("http://[::1]:9000").unwrap(), "http://[::1]:9000");
        for wrong in ["s3 example", "ftp://example.org", "https://example.org:port", "http://:1"] {
            assert!(whole_endpoint(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn a_bundle_of_authorities_that_is_missing_or_empty_is_named() {
        let empty = tempfile::NamedTempFile::new().unwrap();
        for path in [empty.path(), &empty.path().join("missing")] {
            let refusal = authorities(&[("AWS_CA_BUNDLE".into(), path.into())]).unwrap_err();
            assert!(refusal.to_string().starts_with("AWS_CA_BUNDLE names /"), "{refusal}");
        }
    }
}
