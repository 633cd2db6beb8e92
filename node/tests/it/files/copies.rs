//! The copies of files: in which regions they lie, and what is served when one is damaged.

use std::{
    fs,
    path::{Path, PathBuf},
};

use serde_json::{Value, json};

use super::{File, start, upload};
use crate::harness::{Node, SECOND, pass, simulate, until};

/// A file of this size has sums of its blocks.
const LARGE_BYTES: u32 = 900_000;
const DAMAGED_COPIES: &str = "stoa_storage_damaged_copies_total";

fn config(cache_bytes: u64) -> Value {
    json!({ "files": { "cache_bytes": cache_bytes, "limits": { "reserve_bytes": 1_000_000 } } })
}

fn content(bytes: u32) -> Vec<u8> {
    (0..bytes / 4).flat_map(u32::to_be_bytes).collect()
}

/// Where a node has a file's copy, in the folder `stored`, or its sums.
fn path(node: &Node, folder: &str, file: &File) -> PathBuf {
    node.data().join("files").join(folder).join(&file.id[..2]).join(&file.id)
}

fn change(path: &Path, change: fn(&mut Vec<u8>)) {
    let mut bytes = fs::read(path).unwrap();
    change(&mut bytes);
    fs::write(path, bytes).unwrap();
}

fn flip_a_bit(path: &Path) {
    change(path, |bytes| *bytes.last_mut().unwrap() ^= 1);
}

async fn until_sound(copy: &Path, bytes: &[u8]) {
    until("a sound copy", async || fs::read(copy).ok().filter(|found| found == bytes)).await;
}

async fn sharing_a_region(node: &Node) -> Value {
    node.operator().get("/v1/storage").ok().await["collections"][0]["sharingARegion"].clone()
}

#[test]
fn whatever_befalls_a_copy_every_node_serves_the_right_bytes_and_the_copy_is_replaced() {
    simulate(async |world| {
        let nodes = world.cluster(config(0)).await;
        let mishaps: [fn(&Path); 4] = [
            flip_a_bit,
            |copy| change(copy, |bytes| bytes.truncate(100)),
            |copy| change(copy, |bytes| bytes.reverse()),
            |copy| fs::remove_file(copy).unwrap(),
        ];

        for bytes in [content(1_000), content(LARGE_BYTES)] {
            let file = upload(&nodes[0].backend(), "file", &bytes).await;
            let mut copies =
                nodes.iter().map(|node| path(node, "stored", &file)).collect::<Vec<_>>();
            copies.retain(|copy| copy.exists());
            assert_eq!(copies.len(), 2);

            let each_copy = |mishap| copies.iter().map(move |copy| (mishap, copy));
            for (mishap, copy) in mishaps.into_iter().flat_map(each_copy) {
                mishap(copy);
                for node in nodes.iter().rev() {
                    let end = node.anonymous().get(&file.url).header("range", "bytes=-10").await;
                    assert_eq!(end.body, bytes[bytes.len() - 10..]);
                    assert!(node.anonymous().get(&file.url).await.body == bytes);
                }
                until_sound(copy, &bytes).await;
            }
        }
        assert_eq!(nodes[0].metric(DAMAGED_COPIES, &[]).await, 12);
    });
}

#[test]
fn a_damaged_file_in_the_cache_is_not_served() {
    simulate(async |world| {
        let nodes = world.cluster(config(10_000_000)).await;
        let bytes = content(LARGE_BYTES);
        let file = upload(&nodes[0].backend(), "file", &bytes).await;
        let reader = nodes.iter().find(|node| !path(node, "stored", &file).exists()).unwrap();
        let cached = reader.data().join("files/scratch/cache").join(&file.id);

        reader.anonymous().get(&file.url).await;
        flip_a_bit(&cached);
        for _ in 0..2 {
            assert!(reader.anonymous().get(&file.url).await.body == bytes);
        }
        until_sound(&cached, &bytes).await;
    });
}

#[test]
fn missing_or_damaged_sums_are_made_again_and_then_a_range_needs_no_whole_check() {
    simulate(async |world| {
        let node = start(world).await;
        let bytes = content(LARGE_BYTES);
        let file = upload(&node.backend(), "file", &bytes).await;
        let sums = path(&node, "sums", &file);
        let right = until("the sums", async || fs::read(&sums).ok()).await;
        let end = async || node.anonymous().get(&file.url).header("range", "bytes=-10").await.body;

        let mishaps: [fn(&Path); 2] = [flip_a_bit, |sums| fs::remove_file(sums).unwrap()];
        for mishap in mishaps {
            // Until the check that wrote the sums has ended, readers take them from its memory.
            pass(SECOND).await;
            mishap(&sums);
            assert_eq!(end().await, bytes[bytes.len() - 10..]);
            until_sound(&sums, &right).await;
        }

        let verified = async || node.metric("stoa_storage_verified_bytes_total", &[]).await;
        let before = verified().await;
        end().await;
        assert_eq!(verified().await, before);

        flip_a_bit(&path(&node, "stored", &file));
        let status =
            async || node.anonymous().get(&file.url).header("range", "bytes=-1").await.status;
        assert_eq!(status().await, 503);
        until("the file to be lost", async || (status().await == 410).then_some(())).await;
    });
}

#[test]
fn copies_move_to_another_region_when_there_is_one_and_new_ones_go_there() {
    simulate(async |world| {
        let nodes = world.cluster(config(0)).await;
        let [first, second, far] = &nodes;
        let place = async |node: &Node, region: &str| {
            let mut config = config(0);
            config["cluster"] = json!({ "region": region });
            node.write_config(config);
            node.restart().await;
        };
        place(first, "near").await;
        place(second, "near").await;
        place(far, "far").await;

        far.stop().await;
        let early = upload(&first.backend(), "early", b"early").await;
        assert_eq!(sharing_a_region(first).await, 1);

        far.restart().await;
        until("the move", async || (sharing_a_region(first).await == 0).then_some(())).await;
        assert!(path(far, "stored", &early).exists());

        for _ in 0..8 {
            let file = upload(&second.backend(), "new", b"new").await;
            assert_eq!(
                [first, far].map(|node| path(node, "stored", &file).exists()),
                [false, true]
            );
        }
    });
}

#[test]
fn a_removal_waits_for_a_link_that_is_missing_for_a_moment() {
    simulate(async |world| {
        let mut config = config(0);
        config["storage"] = json!({ "copies": 1 });
        let [asked, other, leaving] = world.cluster(config).await;
        let bytes = content(1_000);
        let file = upload(&leaving.backend(), "file", &bytes).await;
        assert!(path(&leaving, "stored", &file).exists());

        leaving.cut_off(true);
        let removal = asked.operator().delete(&format!("/v1/nodes/{}", leaving.id().0));
        let link_comes_up = async {
            pass(3 * SECOND).await;
            leaving.cut_off(false);
        };
        let (removed, ()) = tokio::join!(removal.into_future(), link_comes_up);
        assert_eq!(removed.status, 204, "{}", removed.text());
        assert!(other.anonymous().get(&file.url).await.body == bytes);
    });
}

fn copies_on(nodes: &[&Node], file: &File) -> usize {
    nodes.iter().filter(|node| path(node, "stored", file).exists()).count()
}

#[test]
fn a_new_node_is_ready_when_the_copies_of_a_dead_one_are_made_again() {
    simulate(async |world| {
        let [first, second, dead] = world.cluster(config(0)).await;
        let mut files = Vec::new();
        for _ in 0..8 {
            files.push(upload(&dead.backend(), "file", b"bytes").await);
        }
        dead.stop().await;

        let new = world.add(&first, 4, config(0)).await;
        for file in &files {
            assert_eq!(copies_on(&[&first, &second, &new], file), 2);
        }
    });
}

#[test]
fn a_new_node_does_not_wait_for_a_file_that_only_a_dead_one_had() {
    simulate(async |world| {
        let mut config = config(0);
        config["storage"] = json!({ "copies": 1 });
        let [first, _second, dead] = world.cluster(config.clone()).await;
        upload(&dead.backend(), "file", b"bytes").await;
        dead.stop().await;

        let new = world.add(&first, 4, config).await;
        let storage = new.operator().get("/v1/storage").ok().await;
        assert_eq!(storage["collections"][0]["unavailable"], 1);
    });
}

#[test]
fn a_restarted_node_is_ready_when_it_has_what_it_missed_and_what_it_lost() {
    simulate(async |world| {
        let mut config = config(0);
        config["storage"] = json!({ "copies": 3 });
        let [first, second, third] = world.cluster(config).await;
        let lost = upload(&first.backend(), "lost", b"lost").await;

        third.stop().await;
        fs::remove_file(path(&third, "stored", &lost)).unwrap();
        let missed = upload(&first.backend(), "missed", b"missed").await;
        third.restart().await;

        for file in [&lost, &missed] {
            assert_eq!(copies_on(&[&first, &second, &third], file), 3);
        }
    });
}

#[test]
fn files_survive_two_failures_once_five_nodes_vote() {
    simulate(async |world| {
        let [first, second, third] = world.cluster(config(0)).await;
        let earlier = upload(&first.backend(), "earlier", b"earlier").await;
        let fourth = world.add(&first, 4, config(0)).await;
        let fifth = world.add(&first, 5, config(0)).await;
        let all = [&first, &second, &third, &fourth, &fifth];

        let later = upload(&first.backend(), "later", b"later").await;
        assert_eq!(copies_on(&all, &later), 3);
        until("a third copy", async || (copies_on(&all, &earlier) == 3).then_some(())).await;
    });
}

#[test]
fn a_full_node_is_unready_only_while_most_nodes_have_room() {
    simulate(async |world| {
        let [first, second, third] = world.cluster(config(0)).await;
        let mut full = config(0);
        full["files"]["limits"]["reserve_bytes"] = json!(1_u64 << 60);
        let readiness = async || {
            pass(15 * SECOND).await;
            let mut statuses = Vec::new();
            for node in [&first, &second, &third] {
                statuses.push(node.anonymous().get("/readyz").await.status);
            }
            statuses
        };

        third.reload(full.clone()).await;
        assert_eq!(readiness().await, [200, 200, 200], "nobody uploads to this cluster");
        upload(&first.backend(), "file", b"bytes").await;
        assert_eq!(readiness().await, [200, 200, 503]);
        second.reload(full).await;
        assert_eq!(readiness().await, [200, 200, 200]);
    });
}

#[test]
fn a_node_without_a_log_founds_no_cluster_on_the_files_of_one() {
    simulate(async |world| {
        let mut config = config(0);
        config["files"]["folder"] = json!(world.folder().join("files"));
        let node = world.node(config.clone()).await;
        upload(&node.backend(), "file", b"bytes").await;
        let stamp = world.folder().join("files/cluster");
        until("the stamp", async || stamp.exists().then_some(())).await;
        node.stop().await;

        let error = world.failed_start(config).await;
        assert!(error.contains("files/cluster shows that a cluster keeps its files"), "{error}");
    });
}
