//! Tests of ids, of losses, and of the assets that fail by them.

use alloc::{boxed::Box, string::ToString as _};
use core::time::Duration;

use state_library::{
    library,
    library::{AssetAction, Change, Library, NewFile, OwnerSearch, Stage},
};
use state_machine::{
    blobs::{Blobs, Place},
    chat_files::Variant,
    testing::Replica,
};
use state_registry::DOMAINS;

use super::*;

fn blob(number: u128) -> ObjectId {
    ObjectId::new(Collection::Library, number << 32)
}

fn nodes(ids: &[u16]) -> Vec<NodeId> {
    ids.iter().copied().map(NodeId).collect()
}

fn store(replica: &mut Replica, id: &ObjectId, on: &[u16]) {
    let create = blobs::BlobCommand::Create {
        id: id.to_string(),
        bytes: 7,
        sha256: [0; 32],
        place: Place::Disks(nodes(on)),
        unused_for: Duration::from_hours(1),
    };
    replica.apply::<Blobs>(&create).unwrap();
    replica
        .apply::<Blobs>(&blobs::BlobCommand::Store { id: id.to_string(), nodes: nodes(on) })
        .unwrap();
}

fn change(replica: &mut Replica, actions: Vec<AssetAction>) {
    let changes = actions.into_iter().map(|action| Change { asset: "talk".into(), action });
    replica.apply::<Library>(&library::LibraryCommand::Change(changes.collect())).unwrap();
}

/// The ready asset `talk`, whose files 1 and 2 are on node 5.
fn with_asset() -> Replica {
    let mut replica = Replica::new(DOMAINS);
    let mut actions = vec![AssetAction::Create(Box::default())];
    for number in [1, 2] {
        store(&mut replica, &blob(number), &[5]);
        let file = NewFile {
            id: number.to_string(),
            blob: blob(number).to_string(),
            ..NewFile::default()
        };
        actions.push(AssetAction::AddFile(file));
    }

    actions.push(AssetAction::Ready { info: "{}".into(), duration_ms: 1 });
    change(&mut replica, actions);
    replica
}

fn lose(replica: &mut Replica, id: &ObjectId, listed: &[u16]) {
    let mut search = OwnerSearch::new([id.to_string()]);
    while !search.advance(&replica.rows, 1) {}

    let assets = search.owners(id.as_str());
    let command = ObjectCommand::Lose { object: id.clone(), listed: nodes(listed), assets };
    replica.apply::<Objects>(&command).unwrap();
}

fn report_copy(replica: &mut Replica, id: &ObjectId, node: u16) {
    replica
        .apply::<Objects>(&ObjectCommand::Found { object: id.clone(), node: NodeId(node) })
        .unwrap();
}

fn stage(replica: &Replica) -> Stage {
    library::asset(&replica.rows, "talk").unwrap().stage
}

fn object(replica: &Replica, id: &ObjectId) -> Object {
    let Record::Stored(object) = record(&replica.rows, id) else { panic!("{id} is not stored") };
    object
}

#[test]
fn only_an_id_names_a_file_and_its_form_tells_collection_and_shard() {
    for (text, collection, shard) in [
        ("fe000000000000000000000000000001", Collection::Files, 0xfe),
        ("BL_0100000000000000000000fe", Collection::Library, 0xfe),
        ("RC_0100000000000000000000ab", Collection::Recordings, 0xab),
    ] {
        let id: ObjectId = text.parse().unwrap();
        assert_eq!((id.collection(), id.shard()), (collection, shard));
    }
    for collection in Collection::ALL {
        let id = ObjectId::new(collection, u128::MAX);
        assert_eq!(id.as_str().parse(), Ok(id.clone()));
    }

    let thumbnail: PartName = "fe000000000000000000000000000001.small".parse().unwrap();
    assert_eq!(thumbnail.variant, Variant::Small);
    for text in
        ["", "node", "BL_", "BL_../../../../../../../etc", "BL_0100000000000000000000fe.small"]
    {
        assert!(text.parse::<PartName>().is_err(), "{text}");
    }
}

#[test]
fn pages_show_each_object_of_a_collection_once() {
    let mut replica = Replica::new(DOMAINS);
    let recording = ObjectId::new(Collection::Recordings, 0);
    for id in [&blob(1), &blob(2), &blob(3), &recording] {
        store(&mut replica, id, &[1]);
    }

    let ids = |page: &Page| page.objects.iter().map(|object| object.id.clone()).collect::<Vec<_>>();
    let first = page(&replica.rows, Collection::Library, None, 2);
    let second = page(&replica.rows, Collection::Library, first.next.as_ref(), 2);
    assert_eq!([ids(&first), ids(&second)].concat(), [blob(1), blob(2), blob(3)]);
    assert_eq!(second.next, None);
    assert_eq!(ids(&page(&replica.rows, Collection::Recordings, None, 2)), [recording]);
}

#[test]
fn an_asset_fails_with_its_first_lost_file_and_is_ready_when_all_are_found() {
    let mut replica = with_asset();
    lose(&mut replica, &blob(1), &[5]);
    lose(&mut replica, &blob(2), &[5]);
    assert_eq!(stage(&replica), Stage::Failed);

    report_copy(&mut replica, &blob(1), 6);
    assert_eq!(stage(&replica), Stage::Failed);
    report_copy(&mut replica, &blob(2), 6);
    assert_eq!(stage(&replica), Stage::Ready);

    let events = library::events(&replica.rows, "", 0, 9).into_iter().map(|event| event.event);
    assert_eq!(
        events.collect::<Vec<_>>(),
        ["asset_created", "asset_ready", "asset_failed", "asset_ready"]
    );
    assert_eq!(losses(&replica.rows, 9), []);
}

#[test]
fn an_asset_is_ready_again_without_its_lost_file_and_the_loss_goes_with_the_blob() {
    let mut replica = with_asset();
    lose(&mut replica, &blob(2), &[5]);
    change(&mut replica, vec![AssetAction::Ready { info: "{}".into(), duration_ms: 1 }]);
    assert_eq!(stage(&replica), Stage::Failed);

    change(&mut replica, vec![AssetAction::RemoveFile("2".into())]);
    assert_eq!(stage(&replica), Stage::Ready);
    replica.tick(&[1]);
    assert_eq!(losses(&replica.rows, 9), []);
}

#[test]
fn a_copy_that_was_reported_during_the_search_prevents_the_loss() {
    let mut replica = with_asset();
    let copied =
        blobs::BlobCommand::Copied { id: blob(1).to_string(), to: NodeId(6), lost: nodes(&[5]) };
    replica.apply::<Blobs>(&copied).unwrap();
    lose(&mut replica, &blob(1), &[5]);

    assert!(!object(&replica, &blob(1)).is_lost);
    assert_eq!(stage(&replica), Stage::Ready);
}

#[test]
fn the_last_node_is_not_unlisted() {
    let mut replica = Replica::new(DOMAINS);
    store(&mut replica, &blob(1), &[1, 2]);
    for node in [1, 2] {
        replica
            .apply::<Objects>(&ObjectCommand::Unlist { object: blob(1), node: NodeId(node) })
            .unwrap();
    }
    assert_eq!(object(&replica, &blob(1)).nodes(), nodes(&[2]));
}
