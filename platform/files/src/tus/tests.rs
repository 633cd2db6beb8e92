//! Tests of requests, and of uploads in a temporary folder.

use std::io;

use axum::http::HeaderMap;
use bytes::Bytes;
use futures_util::{FutureExt as _, StreamExt as _, stream};

use super::{Bounds, Chunk, Creation, Error, Uploads};

const TEN: Bounds = Bounds { length: 10, reserve: 0 };
/// Of `hello`.
const SHA1: (&str, &str) = ("upload-checksum", "sha1 qvTGHdzF6KLavt4PO0gs2a6pQ00=");

fn headers(pairs: &[(&'static str, &str)]) -> HeaderMap {
    pairs.iter().map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap())).collect()
}

fn chunk(offset: &str, more: &[(&'static str, &str)]) -> Chunk {
    let usual = [("content-type", "application/offset+octet-stream"), ("upload-offset", offset)];
    Chunk::parse(&headers(&[&usual, more].concat())).unwrap()
}

/// A body of these pieces, which breaks off at an empty one.
fn body(pieces: &'static [&str]) -> stream::BoxStream<'static, io::Result<Bytes>> {
    let piece = |piece: &&'static str| match *piece {
        "" => Err(io::ErrorKind::ConnectionReset.into()),
        piece => Ok(Bytes::from(piece)),
    };
    stream::iter(pieces.iter().map(piece)).boxed()
}

#[test]
fn a_name_loses_its_folders_and_what_would_disguise_it() {
    // `C:\x\a<right-to-left override>gpj.exe`, without padding.
    let pairs = [("upload-length", "3"), ("upload-metadata", "flag, name QzpceFxh4oCuZ3BqLmV4ZQ")];
    assert_eq!(Creation::parse(&headers(&pairs)).unwrap().metadata.file_name(), "agpj.exe");
}

#[test]
fn an_invalid_creation_is_refused_by_its_header() {
    for (pairs, name) in [
        (&[][..], "Upload-Length"),
        (&[("upload-length", "-1")], "Upload-Length"),
        (&[("upload-length", "1"), ("upload-defer-length", "1")], "Upload-Defer-Length"),
        (&[("upload-length", "1"), ("upload-metadata", "a !")], "Upload-Metadata"),
        (&[("upload-length", "1"), ("upload-metadata", "a,a")], "Upload-Metadata"),
        (&[("upload-length", "1"), ("content-length", "1")], "Content-Type"),
    ] {
        let message = Creation::parse(&headers(pairs)).unwrap_err().to_string();
        assert!(message.starts_with(name), "{pairs:?}: {message}");
    }
}

#[tokio::test]
async fn what_came_stays_unless_it_has_a_checksum_or_is_too_long() {
    let folder = tempfile::tempdir().unwrap();
    let writer = Uploads::new(folder.path().join("new")).take_over("a").await.unwrap();
    for (chunk, pieces, offset) in [
        (chunk("0", &[]), &["ab", ""][..], 2),
        (chunk("2", &[SHA1]), &["hel", ""], 2),
        (chunk("2", &[SHA1]), &["hallo"], 2),
        (chunk("2", &[]), &["12345678", "9"], 2),
        (chunk("1", &[]), &["x"], 2),
    ] {
        assert!(writer.append(&chunk, TEN, body(pieces)).await.is_err(), "{pieces:?}");
        assert_eq!(writer.offset().await.unwrap(), offset, "{pieces:?}");
    }
    assert_eq!(writer.append(&chunk("2", &[SHA1]), TEN, body(&["hel", "lo"])).await.unwrap(), 7);
    assert_eq!(std::fs::read(writer.path()).unwrap(), b"abhello");
}

#[tokio::test]
async fn a_crash_leaves_no_unverified_bytes() {
    let folder = tempfile::tempdir().unwrap();
    let writer = Uploads::new(folder.path().into()).take_over("a").await.unwrap();
    let written = async {
        while !std::fs::read(writer.path()).is_ok_and(|bytes| bytes == b"hel") {
            tokio::task::yield_now().await;
        }
    };
    let chunk = chunk("0", &[SHA1]);
    tokio::select! {
        _ = writer.append(&chunk, TEN, body(&["hel"]).chain(stream::pending())) => panic!("it ended"),
        () = written => {}
    }
    assert_eq!(writer.offset().await.unwrap(), 0);
}

#[tokio::test]
async fn a_second_writer_ends_the_first_and_continues_its_bytes() {
    let folder = tempfile::tempdir().unwrap();
    let uploads = Uploads::new(folder.path().into());
    let first = uploads.take_over("a").await.unwrap();
    let (tell, told) = tokio::sync::oneshot::channel();
    let silence = async { tell.send(()).unwrap() }.then(|()| std::future::pending()).into_stream();
    let first = async move {
        first.append(&chunk("0", &[]), TEN, body(&["ab"]).chain(silence.boxed())).await
    };
    let (first, second) = tokio::join!(first, told.then(|_| uploads.take_over("a")));
    assert!(matches!(first, Err(Error::Locked)));
    assert_eq!(second.unwrap().append(&chunk("2", &[]), TEN, body(&["c"])).await.unwrap(), 3);
}

#[tokio::test]
async fn a_superseded_writer_keeps_what_has_arrived() {
    let folder = tempfile::tempdir().unwrap();
    let uploads = Uploads::new(folder.path().into());
    let first = uploads.take_over("a").await.unwrap();
    let first = async move { first.append(&chunk("0", &[]), TEN, body(&["ab", "cd", ""])).await };
    let (second, _) = tokio::join!(uploads.take_over("a"), first);
    assert_eq!(second.unwrap().offset().await.unwrap(), 4);
}

#[tokio::test]
async fn the_reserve_stays_free() {
    let folder = tempfile::tempdir().unwrap();
    let writer = Uploads::new(folder.path().into()).take_over("a").await.unwrap();
    let bounds = Bounds { reserve: u64::MAX, ..TEN };
    let refusal = writer.append(&chunk("0", &[]), bounds, body(&["a"])).await.unwrap_err();
    assert_eq!(refusal.code(), proto::error::ErrorCode::StorageFull);
}
