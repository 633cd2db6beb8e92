//! Buckets against a stand-in that has versions, Object Lock and unfinished uploads.

use std::{collections::BTreeMap, io, sync::Arc};

use axum::{
    extract::{DefaultBodyLimit, Query, State},
    http::{HeaderMap, Method, StatusCode, Uri},
    response::{IntoResponse as _, Response},
};
use base64::{Engine as _, prelude::BASE64_STANDARD};
use bytes::Bytes;
use md5::{Digest as _, Md5};
use object_store::{ObjectMeta, memory::InMemory};
use parking_lot::Mutex;
use platform_runtime::conditions;
use proto::cluster::ClusterId;

use super::{
    Addressing, Bucket, Creation, LeaseState, NodeRole, OwnCluster, PART_BYTES, Presence, S3,
    part_bytes,
};

#[derive(Default)]
struct Store {
    /// The key, the id and the size of each version, the oldest first. A marker has no size.
    versions: Vec<(String, usize, Option<usize>)>,
    last_id: usize,
    is_locked: bool,
    lifecycle: &'static str,
    uploads: Vec<&'static str>,
}

impl Store {
    fn add(&mut self, key: &str, bytes: Option<usize>) {
        self.last_id += 1;
        self.versions.push((key.to_owned(), self.last_id, bytes));
    }

    /// One entry a page, so that every listing has to go on.
    fn page(&self, query: &BTreeMap<String, String>) -> String {
        let after = query.get("version-id-marker").map_or(0, |id| id.parse().unwrap());
        let mut rest = self.versions.iter().filter(|one| one.1 > after);
        let Some((key, id, bytes)) = rest.find(|one| one.0.starts_with(&query["prefix"])) else {
            return "<IsTruncated>false</IsTruncated>".into();
        };
        let is_latest = !rest.any(|later| later.0 == *key);
        let (tag, bytes) = bytes.map_or(("DeleteMarker", 0), |bytes| ("Version", bytes));
        format!(
            "<IsTruncated>true</IsTruncated><NextKeyMarker>{key}</NextKeyMarker>\
             <NextVersionIdMarker>{id}</NextVersionIdMarker><{tag}><Key>{key}</Key>\
             <VersionId>{id}</VersionId><IsLatest>{is_latest}</IsLatest><Size>{bytes}</Size></{tag}>"
        )
    }

    fn keys(&self) -> Vec<&str> {
        self.versions.iter().map(|one| one.0.as_str()).collect()
    }
}

async fn answer(
    State(store): State<Arc<Mutex<Store>>>,
    Query(query): Query<BTreeMap<String, String>>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    let mut store = store.lock();
    let key = uri.path().trim_start_matches("/safe/");
    let has = |name: &str| query.contains_key(name);
    match method.as_str() {
        "PUT" => {
            let md5 = BASE64_STANDARD.encode(Md5::digest(&body));
            let is_signed = headers["authorization"].to_str().unwrap().contains("content-md5;");
            let is_modern = headers.keys().any(|name| name.as_str().starts_with("x-amz-checksum"));
            if headers.get("content-md5").is_none_or(|sent| *sent != md5) || !is_signed || is_modern
            {
                return StatusCode::BAD_REQUEST.into_response();
            }
            store.add(key, Some(body.len()));
            [("etag", "\"1\"")].into_response()
        }
        "POST" => "<Result><UploadId>1</UploadId><ETag>1</ETag></Result>".into_response(),
        "DELETE" if has("uploadId") => {
            store.uploads.retain(|other| *other != key);
            ().into_response()
        }
        "DELETE" if has("versionId") => {
            let at = store.versions.iter().position(|one| one.1.to_string() == query["versionId"]);
            if store.is_locked && store.versions[at.unwrap()].2.is_some() {
                let refusal = "<Code>AccessDenied</Code><Message>It is locked.</Message>";
                return (StatusCode::FORBIDDEN, refusal).into_response();
            }
            store.versions.remove(at.unwrap());
            StatusCode::NO_CONTENT.into_response()
        }
        "DELETE" => {
            store.add(key, None);
            [("x-amz-delete-marker", "true")].into_response()
        }
        _ if has("versions") => store.page(&query).into_response(),
        _ if has("lifecycle") => store.lifecycle.into_response(),
        _ if has("uploads") => {
            let fields = "<UploadId>1</UploadId><Initiated>2027</Initiated>";
            let entry = |key| format!("<Upload><Key>{key}</Key>{fields}</Upload>");
            store.uploads.iter().map(entry).collect::<Vec<_>>().concat().into_response()
        }
        _ => StatusCode::NOT_FOUND.into_response(),
    }
}

async fn bucket_at(router: axum::Router, folder: &str) -> Bucket {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let s3 = S3 {
        endpoint: format!("http://{}", listener.local_addr().unwrap()),
        region: "here".into(),
        bucket: "safe".into(),
        folder: folder.into(),
        access_key: "id".into(),
        secret_key: "secret".into(),
        ..S3::default()
    };
    tokio::spawn(async move { axum::serve(listener, router).await });
    Bucket::open(&s3).unwrap()
}

async fn versioned(folder: &str) -> (Bucket, Arc<Mutex<Store>>) {
    let store = Arc::new(Mutex::new(Store::default()));
    let router = axum::Router::new().fallback(answer).layer(DefaultBodyLimit::disable());
    (bucket_at(router.with_state(Arc::clone(&store)), folder).await, store)
}

async fn put(bucket: &Bucket, names: &[&str]) {
    for name in names {
        bucket.put_bytes(name, "bytes".into(), "text/plain").await.unwrap();
    }
}

#[tokio::test]
async fn every_write_and_every_part_has_the_signed_checksum_that_all_stores_know() {
    let (bucket, store) = versioned("parts").await;
    put(&bucket, &["small"]).await;
    let large = tempfile::tempfile().unwrap();
    large.set_len(PART_BYTES as u64 + 1).unwrap();
    bucket.put("large", large.into()).await.unwrap();
    assert_eq!(store.lock().keys(), ["parts/small", "parts/large", "parts/large"]);
}

/// A bucket that keys may only write to, in which every key is occupied, and the paths that were
/// written. `status` and `code` are its answer to a condition; with 200 it ignores that.
async fn write_only(status: u16, code: &'static str) -> (Bucket, Arc<Mutex<Vec<String>>>) {
    let written = Arc::new(Mutex::new(Vec::new()));
    let noted = Arc::clone(&written);
    let store = move |method: Method, uri: Uri, headers: HeaderMap, _: Bytes| {
        let is_last = uri.query().is_none_or(|query| query.starts_with("uploadId"));
        let (status, body) = if !matches!(method.as_str(), "PUT" | "POST") {
            (403, String::new())
        } else if headers.contains_key("if-none-match") && status != 200 {
            (if is_last { status } else { 405 }, format!("<Code>{code}</Code>"))
        } else {
            if is_last && !uri.path().ends_with(".stoa-cluster") {
                noted.lock().push(uri.path().to_owned());
            }
            (200, "<Result><UploadId>1</UploadId><ETag>1</ETag></Result>".into())
        };
        std::future::ready((StatusCode::from_u16(status).unwrap(), [("etag", "1")], body))
    };
    let router = axum::Router::new().fallback(store).layer(DefaultBodyLimit::disable());
    (bucket_at(router, "").await, written)
}

#[tokio::test]
async fn a_rebooted_node_says_that_a_full_bucket_does_not_take_its_challenge() {
    let id = ClusterId([1; 16]);
    let full = move |method: Method, uri: Uri| {
        let (status, body) = match method {
            Method::GET if uri.path().contains(".lease") => (StatusCode::OK, "earlier".into()),
            Method::GET => (StatusCode::OK, id.to_string()),
            _ => (StatusCode::FORBIDDEN, "<Code>QuotaExceeded</Code>".into()),
        };
        let headers = [("etag", "1"), ("last-modified", "Fri, 01 Jan 2027 00:00:00 GMT")];
        std::future::ready((status, headers, body))
    };
    let own = OwnCluster::new(move || Some(id)).with_role(|| NodeRole::Single("rebooted".into()));
    let bucket = bucket_at(axum::Router::new().fallback(full), "").await.used_by(own);

    for state in [LeaseState::Unknown, LeaseState::Unwritable] {
        assert_eq!(bucket.keep_lease(state).await.unwrap(), LeaseState::Unwritable);
    }
}

fn file_of(bytes: u64) -> tokio::fs::File {
    let file = tempfile::tempfile().unwrap();
    file.set_len(bytes).unwrap();
    file.into()
}

#[tokio::test]
async fn keys_that_only_write_replace_no_file_whatever_the_store_makes_of_a_condition() {
    for (status, code, expected) in [
        (412, "PreconditionFailed", Some(Creation::Occupied)),
        (200, "", Some(Creation::Unverifiable)),
        (501, "NotImplemented", Some(Creation::Unverifiable)),
        (400, "NotImplemented", Some(Creation::Unverifiable)),
        (403, "AccessDenied", Some(Creation::Unverifiable)),
        (400, "RequestTimeout", None),
    ] {
        let (bucket, written) = write_only(status, code).await;
        for bytes in [1, PART_BYTES as u64 + 1] {
            let creation = bucket.put_new("talk.mp4", file_of(bytes), &[7; 32]).await.ok();
            assert_eq!(creation, expected, "{status} {code}");
        }
        assert!(written.lock().is_empty(), "{status} {code}");
    }
}

#[tokio::test]
async fn without_conditional_writes_a_file_is_stored_under_the_name_of_its_content() {
    let (bucket, written) = write_only(501, "NotImplemented").await;
    let name = Bucket::content_name("talk.mp4", &[7; 32]);

    let put = async |sha256| bucket.put_new(&name, file_of(1), &sha256).await.unwrap();
    assert_eq!(put([8; 32]).await, Creation::Unverifiable);
    assert_eq!(put([7; 32]).await, Creation::Created);
    assert_eq!(*written.lock(), ["/safe/talk_0707070707070707.mp4"]);
}

#[tokio::test]
async fn another_file_of_the_same_size_is_not_taken_for_an_earlier_attempt() {
    let s3 = S3 { bucket: "b".into(), ..S3::default() };
    let bucket = Bucket { objects: Arc::new(InMemory::new()), ..Bucket::open(&s3).unwrap() };
    put(&bucket, &["talk.mp4"]).await;
    let stored = crate::disk::digest(bucket.read("talk.mp4", 0, 5)).await.unwrap();

    for (sha256, expected) in [([7; 32], Creation::Occupied), (stored, Creation::Created)] {
        assert_eq!(bucket.put_new("talk.mp4", file_of(5), &sha256).await.unwrap(), expected);
    }
    assert_eq!(bucket.read_range("talk.mp4", 0..5).await.unwrap(), "bytes");
}

#[tokio::test]
async fn deleting_a_file_of_the_cluster_frees_all_its_versions_and_no_others() {
    let (foreign, store) = versioned("own").await;
    let own = foreign.clone().used_by(OwnCluster::new(|| None));
    put(&own, &["talk", "talk", "talk-2", "talk-2"]).await;
    own.delete("talk").await.unwrap();
    assert_eq!(store.lock().keys(), ["own/talk-2"; 2]);

    foreign.delete("talk-2").await.unwrap();
    assert_eq!(store.lock().keys(), ["own/talk-2"; 3]);
}

#[tokio::test]
async fn a_locked_version_stays_hidden_and_is_told_until_a_rule_expires_it() {
    let (bucket, store) = versioned("locked").await;
    let bucket = bucket.used_by(OwnCluster::new(|| None));
    let told = || {
        let mut texts = conditions::current().into_iter().map(|(_, text)| text);
        texts.find(|text| text.contains("//safe/locked keeps"))
    };
    store.lock().is_locked = true;
    put(&bucket, &["one", "two"]).await;

    bucket.delete("one").await.unwrap();
    assert_eq!(store.lock().keys(), ["locked/one", "locked/two", "locked/one"]);
    bucket.delete("absent").await.unwrap();
    assert!(told().unwrap().contains("It is locked.\" (AccessDenied)"));

    store.lock().lifecycle = "<Rule><Status>Enabled</Status><Prefix>locked/</Prefix>\
        <NoncurrentVersionExpiration></NoncurrentVersionExpiration></Rule>";
    bucket.delete("two").await.unwrap();
    assert_eq!(told(), None);
}

#[tokio::test]
async fn a_sweep_spares_current_files_and_whatever_is_not_its_own() {
    let (bucket, store) = versioned("swept").await;
    put(&bucket, &["rows/kept", "rows/kept", "rows/old", "rows/theirs", "other"]).await;
    for name in ["rows/old", "rows/theirs", "other"] {
        bucket.delete(name).await.unwrap();
    }
    let kept = bucket.free_versions(&["rows"], &|name| name != "rows/theirs").await.unwrap();
    assert_eq!(kept, None);
    let left = ["rows/kept", "rows/theirs", "other", "rows/theirs", "other"];
    assert_eq!(store.lock().keys(), left.map(|name| format!("swept/{name}")));

    store.lock().uploads = vec!["swept/killed", "swept/running", "swept-2/killed"];
    assert_eq!(bucket.abort_uploads(&|name, _| name.ends_with("killed")).await.unwrap(), 1);
    assert_eq!(store.lock().uploads, ["swept/running", "swept-2/killed"]);
}

#[tokio::test]
async fn a_refusal_is_one_line_that_says_what_to_change() {
    for (status, code, remedy) in [
        (403, "InvalidAccessKeyId", "correct access_key, or the endpoint"),
        (403, "SignatureDoesNotMatch", "correct secret_key"),
        (403, "RequestTimeTooSkewed", "correct the clock"),
        (403, "AccessDenied", "let the key list, read, write and delete there"),
        (404, "NoSuchBucket", "correct its name, or create it"),
        (400, "AuthorizationHeaderMalformed", "set region to there"),
        (301, "PermanentRedirect", "set region to that of the bucket"),
        (405, "", "check the endpoint and the region"),
    ] {
        let fields =
            format!("<Code>{code}</Code><Message>No,\nno.</Message><Region>there</Region>");
        let body =
            if code.is_empty() { "<html>".into() } else { format!("<Error>{fields}</Error>") };
        let refuse =
            move || std::future::ready((StatusCode::from_u16(status).unwrap(), body.clone()));
        let bucket = bucket_at(axum::Router::new().fallback(refuse), "").await;

        let errors = [
            bucket.put("file", tempfile::tempfile().unwrap().into()).await.unwrap_err(),
            bucket.list("", "", 1).await.unwrap_err(),
            bucket.read_range("file", 0..1).await.unwrap_err(),
        ];
        for error in errors {
            let line = error.to_string();
            assert!(line.ends_with(remedy) && !line.contains(['<', '\n']), "{line}");
            assert!(std::error::Error::source(&error).is_none(), "{line}");
            assert_eq!(Bucket::is_refusal(&error), matches!(status, 403 | 404), "{line}");
        }
    }
}

#[tokio::test]
async fn limited_rights_neither_hide_a_nested_file_nor_fail_a_deletion() {
    let store = axum::Router::new().fallback(|uri: Uri| async move {
        match uri.path() {
            "/calls/new" | "/127/calls/old" => (StatusCode::OK, "bytes"),
            "/calls/lost" => (StatusCode::NOT_FOUND, ""),
            // A failure that the client does not retry, unlike 503.
            "/calls/failing" => (StatusCode::BAD_REQUEST, ""),
            _ => (StatusCode::FORBIDDEN, ""),
        }
    });
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    // With this name, the address is the bucket's own host.
    let s3 = S3 {
        bucket: "127".into(),
        endpoint: format!("http://{}", listener.local_addr().unwrap()),
        addressing: Addressing::Host,
        folder: "calls".into(),
        access_key: "id".into(),
        secret_key: "secret".into(),
        ..S3::default()
    };
    tokio::spawn(async move { axum::serve(listener, store).await });
    let bucket = Bucket::open(&s3).unwrap();

    assert_eq!(bucket.len("old").await.unwrap(), 5);
    assert_eq!(bucket.len("lost").await.unwrap_err().kind(), io::ErrorKind::NotFound);
    assert_eq!(bucket.presence("new").await.unwrap(), Presence::Present(5));
    assert_eq!(bucket.presence("lost").await.unwrap(), Presence::Absent);
    assert_eq!(bucket.presence("forbidden").await.unwrap(), Presence::Hidden);
    assert!(bucket.presence("failing").await.is_err());
    bucket.delete("new").await.unwrap();
    assert!(bucket.delete("forbidden").await.is_err());
}

#[test]
fn a_listed_file_has_its_own_name_however_the_folder_is_written() {
    for folder in ["", "calls", "/calls/", "a//b", "aufnahmen-ü"] {
        let s3 = S3 { bucket: "b".into(), folder: folder.into(), ..S3::default() };
        let bucket = Bucket::open(&s3).unwrap();
        let meta = ObjectMeta {
            location: bucket.key("talk.mp4"),
            last_modified: std::time::UNIX_EPOCH.into(),
            size: 1,
            e_tag: None,
            version: None,
        };
        assert_eq!(bucket.listed(meta).name, "talk.mp4", "{folder}");

        let exact = bucket.location("talk.mp4").replace("talk", "a/ü #1");
        let (found, name) = bucket.locate("a/ü #1.mp4");
        assert_eq!(found.location(name), exact);
    }
}

#[tokio::test]
async fn a_folder_with_unusual_characters_is_listed_in_both_spellings() {
    let both = ["a.mp4", "/a.mp4", "/b/ü.mp4"];
    for (folder, expected) in [("ü#%~", &both[..]), ("calls", &["a.mp4", "b/ü.mp4"][..])] {
        let s3 = S3 { bucket: "b".into(), folder: format!("/{folder}/"), ..S3::default() };
        let bucket = Bucket { objects: Arc::new(InMemory::new()), ..Bucket::open(&s3).unwrap() };
        put(&bucket, &["a.mp4"]).await;
        // As egresses write.
        let root = Bucket { folder: String::new(), ..bucket.clone() }.with_exact_keys();
        for name in ["a.mp4", "b/ü.mp4"] {
            put(&root, &[format!("{folder}/{name}").as_str()]).await;
        }

        let mut after = "";
        for &next in expected {
            let page = bucket.list_all(after, 1).await.unwrap();
            assert_eq!(Vec::from_iter(page.iter().map(|file| file.name.as_str())), [next]);
            let (found, name) = bucket.locate(next);
            assert_eq!(found.len(name).await.unwrap(), 5, "{next}");
            after = next;
        }
        assert!(bucket.list_all(after, 1).await.unwrap().is_empty());
        assert_eq!(bucket.list_all("", 10).await.unwrap().len(), expected.len());
    }
}

#[test]
fn no_file_has_more_parts_than_a_store_takes() {
    for gigabytes in [1_u64, 78, 500, 5_000] {
        let len = gigabytes << 30;
        assert!(len.div_ceil(part_bytes(len) as u64) < 10_000, "{gigabytes} GiB");
    }
    assert_eq!(part_bytes(1), PART_BYTES);
}
