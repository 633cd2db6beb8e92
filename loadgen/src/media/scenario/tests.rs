//! Tests of scenario flags and files.

use std::time::Duration;

use super::{Args, Load, Participant, Video};

fn parse(file: &str, own: &str) -> Result<Args, String> {
    let own: Vec<String> = own.split_whitespace().map(str::to_owned).collect();
    super::parse(file, &own).map_err(|error| error.to_string())
}

fn load(own: &str) -> Load {
    parse("", own).unwrap().load
}

#[test]
fn a_file_says_what_flags_say_and_flags_count_more() {
    let file = "rooms = 4\npublishers = 2\nvideo = \"360p\"\naudio = true\nchurn = 1.5\nurl = [\"http://a\", \"http://b\"]\napi-key = \"k\"";
    let args = parse(file, "--rooms 9 --video=off --duration 5").unwrap();
    let Load { rooms, publishers, video, audio, duration, churn, .. } = args.load;
    assert_eq!((rooms, publishers, video, audio, duration), (9, 2, Video::Off, true, 5));
    assert!((churn - 1.5).abs() < 1e-9);
    assert_eq!((args.target.url.len(), args.target.api_key.as_str()), (2, "k"));
    assert!(!parse("audio = true", "--audio false").unwrap().load.audio);
}

#[test]
fn what_no_flag_says_is_refused_by_name() {
    assert!(parse("publisher = 2", "").unwrap_err().contains("--publisher"));
    assert!(parse("[load]\nrooms = 2", "").unwrap_err().contains("load is neither"));
    assert!(parse("rooms = \"many\"", "").unwrap_err().contains("many"));
    assert!(parse("rooms =", "").is_err());
}

#[test]
fn flags_without_a_value_switch_on() {
    let Load { audio, simulcast, chat, call, .. } = load("--audio --simulcast --chat --call");
    assert!(audio && simulcast && call && (chat - 1.0).abs() < 1e-9);
    let Load { audio, simulcast, chat, call, .. } = load("");
    assert!(!audio && !simulcast && !call && chat.abs() < 1e-9);
}

#[test]
fn what_nobody_can_mean_is_refused() {
    for own in ["--rooms 0", "--publishers 0 --subscribers 0", "--video off"] {
        assert!(parse("", own).is_err(), "{own}");
    }
    for own in ["", "--publishers 0", "--video off --audio"] {
        assert!(parse("", own).is_ok(), "{own}");
    }
}

#[test]
fn participants_come_and_write_at_the_rates_that_were_asked_for() {
    assert_eq!(load("--rooms 5 --subscribers 19").ramp(), Duration::from_secs(2));
    assert_eq!(load("--ramp 7").ramp(), Duration::from_secs(7));
    let seconds = |every, first| Some((Duration::from_secs(every), Duration::from_secs(first)));
    let slow = load("--chat 0.5");
    assert_eq!((slow.writes(0), slow.writes(3)), (seconds(8, 0), seconds(8, 6)));
    assert_eq!(load("").writes(0), None);
}

#[test]
fn a_load_is_described_by_what_is_in_it() {
    let described = load("--subscribers 0 --publishers 4 --call --audio --churn 6").describe();
    assert_eq!(
        described,
        "rooms 1, publishers 4 and subscribers 0 in each, cameras 720p, microphones, publishers subscribe too, 6 replaced in a minute"
    );
    assert!(load("--video off --audio").describe().contains("no cameras, microphones"));
}

#[test]
fn every_room_is_spread_over_all_nodes() {
    let nodes = |flags: &str, room| -> String {
        let args = parse("rooms = 3\nurl = ['a', 'b', 'c']", flags).unwrap();
        let url =
            |(publishes, number)| args.urls_of(Participant { room, number, publishes, id: 0 })[0];
        [(true, 1), (false, 1), (false, 2)].into_iter().map(url).collect()
    };
    assert_eq!([1, 2, 3].map(|room| nodes("", room)), ["abc", "bca", "cab"]);
    assert_eq!(nodes("--publisher-url p", 1), "pbc");
}

#[test]
fn the_participants_of_one_node_fall_back_on_different_others() {
    let args = parse("url = ['a', 'b', 'c']", "").unwrap();
    let urls = |id| args.urls_of(Participant { room: 2, number: 1, publishes: true, id }).concat();
    assert_eq!([0, 1].map(urls), ["bca", "bac"]);
}
