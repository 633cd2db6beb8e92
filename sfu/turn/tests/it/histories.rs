//! Seeded histories of several clients, checked against a model of lifetimes and quotas.

use std::collections::BTreeSet;

use rand::{RngExt as _, SeedableRng as _, rngs::StdRng};
use sfu_turn::protocol::{Session, framing::channel_data};

use crate::support::*;

/// Until when a client has each, in seconds.
#[derive(Clone, Copy, Default)]
struct Model {
    allocation: u64,
    permission: u64,
    channel: u64,
}

#[test]
fn exactly_what_is_allocated_and_permitted_is_relayed_and_only_to_media_ports() {
    let codes: BTreeSet<u16> = (0..40).flat_map(history).collect();
    assert_eq!(codes, [0, 403, 437, 486, 508].into(), "the histories reach every outcome");
}

/// Two participants with three clients each. Returns the response codes.
fn history(seed: u64) -> Vec<u16> {
    let (mut rng, mut server) = (StdRng::seed_from_u64(seed), Server::new());
    let mut sessions = [CLIENT; 6].map(Session::new);
    let mut models = [Model::default(); 6];
    let mut codes = Vec::new();
    for step in 0..400 {
        server.now_s += 10 * rng.random_range(0..3);
        let (now, index) = (server.now_s, rng.random_range(0..6));
        sessions.iter_mut().for_each(|session| session.expire(server.context().now));
        let live = |models: &[Model]| models.iter().filter(|model| now < model.allocation).count();
        let (own, all) = (live(&models[index / 3 * 3..][..3]), live(&models));
        let (old, peer) = (models[index], [MEDIA, TARGET, address(1, 22)][rng.random_range(0..3)]);
        let (request, expected, new) = match (rng.random_range(0..8), now < old.allocation) {
            (0, false) => (permit(peer), 437, old),
            (_, false) if own == 2 => (allocate(), 486, old),
            (_, false) if all == 3 => (allocate(), 508, old),
            (_, false) => (allocate(), 0, Model { allocation: now + 600, ..Model::default() }),
            (0, _) => (refresh(0), 0, Model::default()),
            (1..3, _) => (refresh(9_999), 0, Model { allocation: now + 600, ..old }),
            (3..5, _) if peer.ip() != MEDIA.ip() => (permit(peer), 403, old),
            (3..5, _) => (permit(peer), 0, Model { permission: now + 300, ..old }),
            _ if peer != MEDIA => (bind(0x4000, peer), 403, old),
            _ => {
                (bind(0x4000, peer), 0, Model { permission: now + 300, channel: now + 600, ..old })
            }
        };
        models[index] = new;
        codes.push(expected);
        let (session, at) = (&mut sessions[index], format!("seed {seed}, step {step}"));
        assert_eq!(
            server.ask(session, &user(["ana", "ben"][index / 3]), request),
            expected,
            "{at}"
        );

        let open = (now < new.allocation.min(new.permission)).then_some(TARGET);
        let sent = server.relay(session, &send(peer, b"x")).ok();
        assert_eq!(sent, open.filter(|_| peer == MEDIA), "{at}");
        let sent = server.relay(session, &channel_data(0x4000, b"x")).ok();
        assert_eq!(sent, open.filter(|_| now < new.channel), "{at}");
        assert_eq!(
            session.on_peer(server.context(), peer, b"x").is_ok(),
            open == Some(peer),
            "{at}"
        );
    }
    codes
}
