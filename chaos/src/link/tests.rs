//! Tests of the link model.

use core::time::Duration;

use proto::{time::Instant, unit::Bitrate};

use super::{Fate, Link, LinkParams, Loss};

fn ms(ms: u64) -> Duration {
    Duration::from_millis(ms)
}

/// Sends packets of 1250 bytes, one each so many microseconds.
fn send(terms: LinkParams, packets: u64, every_us: u64) -> Vec<Fate> {
    let mut link = Link::new(terms, 7);
    (0..packets).map(|nth| link.send(Instant(nth * every_us), 1250)).collect()
}

fn lost(fates: &[Fate]) -> usize {
    fates.iter().filter(|fate| **fate == Fate::Lost).count()
}

#[test]
fn independent_and_bursty_losses_lose_their_share() {
    for permille in [100, 400, 700] {
        let independent = LinkParams { loss: Loss::Independent(permille), ..LinkParams::default() };
        let bursty =
            LinkParams { loss: Loss::Bursty { permille, spell: ms(40) }, ..LinkParams::default() };
        for terms in [independent, bursty] {
            let fates = send(terms, 200_000, 4_000);
            let share = lost(&fates) as u64 * 1000 / 200_000;
            assert!(share.abs_diff(permille) < 15, "{terms:?}: {share}");
        }
    }
}

#[test]
fn bursty_losses_come_in_rows() {
    let rows = |loss| {
        let fates = send(LinkParams { loss, ..LinkParams::default() }, 100_000, 4_000);
        let begins = fates.windows(2).filter(|two| two[0] != Fate::Lost && two[1] == Fate::Lost);
        lost(&fates) / begins.count()
    };
    assert_eq!(rows(Loss::Independent(200)), 1);
    assert!(rows(Loss::Bursty { permille: 200, spell: ms(40) }) >= 9);
}

#[test]
fn a_narrow_part_delivers_at_its_rate_and_drops_what_its_queue_cannot_hold() {
    let rate = Some(Bitrate::from_kbps(1_000));
    let fates = send(LinkParams { rate, queue: ms(200), ..LinkParams::default() }, 1_000, 5_000);
    let arrived: Vec<u64> = fates
        .iter()
        .filter_map(|fate| if let Fate::Arrives(at, None) = fate { Some(at.0) } else { None })
        .collect();
    // Twice as much is sent as the link carries, for five seconds.
    assert!((500..550).contains(&arrived.len()), "{}", arrived.len());
    assert!(arrived.windows(2).all(|two| two[1] - two[0] == 10_000));
    assert_eq!(fates.last(), Some(&Fate::Dropped));
}

#[test]
fn ordered_jitter_keeps_the_order_and_loose_jitter_does_not() {
    for is_ordered in [true, false] {
        let fates =
            send(LinkParams { jitter: ms(300), is_ordered, ..LinkParams::default() }, 5_000, 4_000);
        let ways: Vec<(u64, u64)> = (0..)
            .zip(&fates)
            .map(|(nth, fate)| match fate {
                Fate::Arrives(at, _) => (at.0, at.0 - nth * 4_000),
                fate => panic!("{fate:?}"),
            })
            .collect();
        assert_eq!(ways.windows(2).all(|two| two[0].0 <= two[1].0), is_ordered);
        assert!(ways.iter().all(|(_, way)| *way <= 300_000));
        assert!(ways.iter().any(|(_, way)| *way > 250_000));
        assert!(ways.iter().any(|(_, way)| *way < 50_000));
    }
}

#[test]
fn outages_and_duplicates_come_as_they_are_asked_for() {
    let outage = Some((ms(1_000), ms(250)));
    let fates = send(LinkParams { outage, ..LinkParams::default() }, 1_000, 4_000);
    assert_eq!(lost(&fates), 252);
    let fates = send(LinkParams { duplicated: 500, ..LinkParams::default() }, 10_000, 4_000);
    let twice = fates.iter().filter(|fate| matches!(fate, Fate::Arrives(_, Some(_)))).count();
    assert!((4_700..5_300).contains(&twice), "{twice}");
}
