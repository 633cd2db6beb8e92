//! Tests of threads that sleep because nobody is connected.

use std::{sync::mpsc::sync_channel, thread};

use proto::id::ShardId;
use sfu_shard::api::{ShardCommand, ShardConfig, Timeouts};

use crate::world::{PATIENCE, loopback};

#[test]
fn the_listener_ends_with_the_last_shard_although_no_connection_wakes_it() {
    let config = |shard| ShardConfig {
        shard: ShardId(shard),
        shards: 2,
        udp: loopback(),
        announce: Vec::new(),
        announce_tcp: vec![loopback()],
        bwe_start: None,
        timeouts: Timeouts::default(),
    };
    let shards = sfu_shard::start(vec![config(0), config(1)], Some(loopback())).unwrap();
    for shard in &shards.handles {
        shard.send(ShardCommand::Stop).unwrap();
    }

    let (ended, end) = sync_channel(1);
    thread::spawn(move || {
        shards.join();
        ended.send(()).unwrap();
    });
    end.recv_timeout(PATIENCE).unwrap();
}
