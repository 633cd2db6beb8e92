//! Tests of bans.

use alloc::string::{String, ToString as _};

use proto::{error::ErrorCode, time::LogTime};
use state_machine::testing::Replica;
use state_registry::DOMAINS;

use super::{
    COUNTS, StreamBanCommand, StreamBans, Target, VIEWER_BANS_PER_STREAM_MAX, Viewer,
    covers_recordings, find, page, targets,
};

fn viewer(stream: &str, label: &str) -> Target {
    Target { stream: stream.into(), viewer: Some(Viewer::Label(label.into())) }
}

fn ban(replica: &mut Replica, target: &Target, until: u64) -> Result<(), ErrorCode> {
    let command = StreamBanCommand::Ban {
        target: target.clone(),
        until: LogTime(until),
        reason: String::new(),
    };
    replica.apply::<StreamBans>(&command).map(drop).map_err(|refusal| refusal.code)
}

#[test]
fn a_ban_expires_at_its_latest_end_and_leaves_no_rows() {
    let mut replica = Replica::new(DOMAINS);
    let target = viewer("show", "ada");
    ban(&mut replica, &target, 10).unwrap();
    ban(&mut replica, &target, 20).unwrap();

    replica.at = LogTime(19);
    replica.tick(&[1]);
    replica.apply::<StreamBans>(&StreamBanCommand::Expire).unwrap();
    assert_eq!(find(&replica.rows, &target).unwrap().until, LogTime(20));

    replica.at = LogTime(20);
    replica.tick(&[1]);
    assert_eq!(find(&replica.rows, &target), None);
    assert!(targets(&replica.rows).is_empty() && COUNTS.list(&replica.rows, &[], 1).is_empty());
}

#[test]
fn a_page_has_the_bans_of_one_stream_from_a_key_on() {
    let mut replica = Replica::new(DOMAINS);
    let all = [Target::stream("show".into()), viewer("show", "ada"), viewer("show2", "ada")];
    all.iter().for_each(|target| ban(&mut replica, target, 10).unwrap());

    assert_eq!(page(&replica.rows, None, &[], 10).len(), 3);
    let rest = page(&replica.rows, Some(&"show".into()), &all[1].key(), 10);
    assert_eq!(rest.len(), 1);
    assert_eq!(rest[0].target, all[1]);
}

#[test]
fn the_viewers_of_one_stream_cannot_use_up_the_bans_of_others() {
    let mut replica = Replica::new(DOMAINS);
    for number in 0..VIEWER_BANS_PER_STREAM_MAX {
        ban(&mut replica, &viewer("show", &number.to_string()), 10).unwrap();
    }

    assert_eq!(ban(&mut replica, &viewer("show", "ada"), 10), Err(ErrorCode::TooMany));
    assert_eq!(ban(&mut replica, &viewer("show", "0"), 20), Ok(()));
    assert_eq!(ban(&mut replica, &viewer("other", "ada"), 10), Ok(()));
    assert_eq!(ban(&mut replica, &Target::stream("show".into()), 10), Ok(()));

    replica.apply::<StreamBans>(&StreamBanCommand::Lift(viewer("show", "0"))).unwrap();
    assert_eq!(ban(&mut replica, &viewer("show", "ada"), 10), Ok(()));
}

#[test]
fn a_ban_covers_the_recorded_past_until_it_ends_and_not_in_the_next_ban() {
    let mut replica = Replica::new(DOMAINS);
    let target = Target::stream("show".into());
    let covering = StreamBanCommand::BanStream {
        stream: "show".into(),
        until: LogTime(10),
        reason: String::new(),
        covers_recordings: true,
    };
    replica.apply::<StreamBans>(&covering).unwrap();
    ban(&mut replica, &target, 20).unwrap();
    assert!(covers_recordings(&replica.rows, &target));

    replica.at = LogTime(20);
    replica.tick(&[1]);
    ban(&mut replica, &target, 30).unwrap();
    assert!(!covers_recordings(&replica.rows, &target));
}
