//! Tests of references, expiry and uploads.

use alloc::{string::String, vec, vec::Vec};
use core::time::Duration;

use proto::{error::ErrorCode, id::NodeId, time::LogTime};

use super::{BlobCommand, Blobs, Place, Upload, get, is_deleted, require, trash, upload, usage};
use crate::{CORE_DOMAINS, testing::Replica};

const DAY: Duration = Duration::from_hours(24);

fn create(replica: &mut Replica, id: &str, place: Place) {
    let create =
        BlobCommand::Create { id: id.into(), bytes: 7, sha256: [0; 32], place, unused_for: DAY };
    replica.apply::<Blobs>(&create).unwrap();
}

fn nodes(numbers: &[u16]) -> Vec<NodeId> {
    numbers.iter().copied().map(NodeId).collect()
}

#[test]
fn a_blob_that_nothing_retains_goes_after_its_time_and_does_not_come_back() {
    let mut replica = Replica::new(CORE_DOMAINS);
    create(&mut replica, "a", Place::Bucket);
    create(&mut replica, "a", Place::Bucket);
    assert_eq!(usage(&replica.rows).map(|usage| (usage.blobs, usage.bytes)), Some((1, 7)));
    assert_eq!(replica.tick(&[1]), 0);
    replica.at = replica.at + DAY;
    replica.tick(&[1]);
    create(&mut replica, "a", Place::Bucket);
    assert!(get(&replica.rows, "a").is_none() && is_deleted(&replica.rows, "a"));
    assert_eq!(trash(&replica.rows, 9), ["a"]);
    replica.apply::<Blobs>(&BlobCommand::Purged { ids: vec!["a".into()] }).unwrap();
    replica.at = replica.at + 7 * DAY;
    replica.tick(&[1]);
    assert!(trash(&replica.rows, 9).is_empty() && !is_deleted(&replica.rows, "a"));
    assert_eq!((replica.tick(&[1]), usage(&replica.rows).unwrap().bytes), (0, 0));
}

#[test]
fn a_blob_counts_once_it_is_stored_and_a_new_copy_replaces_the_lost_ones() {
    let mut replica = Replica::new(CORE_DOMAINS);
    create(&mut replica, "a", Place::Disks(nodes(&[1])));
    assert!(require(&replica.rows, "a").is_err());
    let store = BlobCommand::Store { id: "a".into(), nodes: nodes(&[1, 2]) };
    let copied = BlobCommand::Copied { id: "a".into(), to: NodeId(3), lost: nodes(&[1]) };
    for command in [&store, &copied, &copied, &store] {
        replica.apply::<Blobs>(command).unwrap();
    }
    assert_eq!(require(&replica.rows, "a").unwrap().nodes(), nodes(&[2, 3]));
}

#[test]
fn only_one_node_takes_an_upload_over() {
    let mut replica = Replica::new(CORE_DOMAINS);
    let at = |node| Upload {
        asset: "a".into(),
        node: NodeId(node),
        length: None,
        metadata: String::new(),
        expires_at: LogTime(9),
    };
    let take = |node| BlobCommand::ChangeUpload { at: NodeId(1), upload: at(node) };
    for command in
        [BlobCommand::BeginUpload(at(1)), take(2), take(2), BlobCommand::BeginUpload(at(1))]
    {
        replica.apply::<Blobs>(&command).unwrap();
    }
    assert_eq!(replica.apply::<Blobs>(&take(3)).unwrap_err().code, ErrorCode::UploadLocked);
    assert_eq!(upload(&replica.rows, "a"), Some(at(2)));
    for _ in 0..2 {
        replica.apply::<Blobs>(&BlobCommand::EndUpload { asset: "a".into() }).unwrap();
    }
    assert_eq!(usage(&replica.rows).unwrap().uploads, 0);
}
