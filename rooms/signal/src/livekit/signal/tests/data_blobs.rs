//! Tests of the requests for data blobs.

use proto::room::data_blob::DATA_BLOB_BYTES_MAX;

use super::*;
use crate::livekit::signal::data_blobs::WAITING_MAX;

fn generic(name: &str) -> Option<pb::DataBlobKey> {
    Some(pb::DataBlobKey { key: Some(pb::data_blob_key::Key::Generic(name.to_owned())) })
}

fn schema(name: &str, encoding: &str) -> Option<pb::DataBlobKey> {
    let value = Some(pb::data_track_schema_encoding::Value::Custom(encoding.to_owned()));
    let encoding = Some(pb::DataTrackSchemaEncoding { value });
    let id = pb::DataTrackSchemaId { name: name.to_owned(), encoding };
    Some(pb::DataBlobKey { key: Some(pb::data_blob_key::Key::SchemaId(id)) })
}

fn store(key: Option<pb::DataBlobKey>, bytes: usize) -> Request {
    let blob = Some(pb::DataBlob { key, contents: vec![7; bytes] });
    Request::StoreDataBlobRequest(pb::StoreDataBlobRequest { request_id: 1, blob })
}

fn get(key: Option<pb::DataBlobKey>) -> Request {
    let participant_identity = "bob".to_owned();
    Request::GetDataBlobRequest(pb::GetDataBlobRequest { request_id: 2, participant_identity, key })
}

#[test]
fn an_invalid_request_for_a_data_blob_does_not_reach_the_log() {
    let mut bench = Bench::up(|_| ());
    for (request, reason) in [
        (store(None, 1), Reason::InvalidRequest),
        (store(generic(""), 1), Reason::InvalidRequest),
        (store(generic(&"k".repeat(257)), 1), Reason::InvalidRequest),
        (store(schema("", "text"), 1), Reason::InvalidRequest),
        (store(schema("pose", &"e".repeat(33)), 1), Reason::InvalidRequest),
        (store(generic("map"), 0), Reason::InvalidRequest),
        (store(generic("map"), DATA_BLOB_BYTES_MAX), Reason::LimitExceeded),
        (get(None), Reason::InvalidRequest),
    ] {
        assert_eq!(bench.request(request).reason(), reason);
        assert!(bench.rest.is_empty());
    }
}

#[test]
fn a_request_for_a_data_blob_waits_for_the_one_before_it() {
    let mut bench = Bench::up(|_| ());
    bench.request(store(generic("map"), 1));
    assert!(matches!(bench.rest.as_slice(), [SignalOutput::DataBlob { .. }]));
    assert!(bench.request(get(generic("map"))).rest.is_empty());

    bench.signal.handle_data_blob(Ok(DataBlobAnswer::Stored));
    let stored = pb::StoreDataBlobResponse { request_id: 1, key: generic("map") };
    assert_eq!(*bench.drain().said(), Response::StoreDataBlobResponse(stored));
    assert!(matches!(bench.rest.as_slice(), [SignalOutput::DataBlob { .. }]));

    bench.signal.handle_data_blob(Err(ErrorCode::NotFound.into()));
    assert_eq!(bench.drain().reason(), Reason::NotFound);
    assert!(bench.rest.is_empty());
}

#[test]
fn waiting_requests_for_data_blobs_are_limited_in_bytes_and_in_number() {
    let mut bench = Bench::up(|_| ());
    let large = || store(generic("map"), 60_000);
    assert!(bench.request(large()).sent.is_empty());
    assert!(bench.request(large()).sent.is_empty());
    assert_eq!(bench.request(large()).reason(), Reason::LimitExceeded);

    for _ in 2..WAITING_MAX {
        assert!(bench.request(get(generic("map"))).sent.is_empty());
    }
    assert_eq!(bench.request(get(generic("map"))).reason(), Reason::LimitExceeded);
}

#[test]
fn a_resume_brings_the_missed_answer_and_starts_the_next_request_for_a_data_blob() {
    let mut bench = Bench::up(|_| ());
    bench.request(get(generic("map"))).request(get(generic("legend")));
    bench.disconnect();
    bench.signal.handle_data_blob(Ok(DataBlobAnswer::Found(vec![7])));
    assert!(bench.drain().rest.is_empty());

    bench.connect();
    bench.signal.handle_roster(None);
    assert!(matches!(bench.drain().said(), Response::GetDataBlobResponse(_)));
    assert!(matches!(bench.rest.as_slice(), [SignalOutput::DataBlob { .. }]));
}
