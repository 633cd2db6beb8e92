//! Tests of loading and checking configuration files.

use super::*;

fn load(text: &str) -> anyhow::Result<Config> {
    let dir = tempfile::tempdir()?;
    let file = dir.path().join("stoa.toml");
    std::fs::write(&file, text)?;
    Config::load(Some(&file), Flags { dev: true, ..Flags::default() })
}

#[test]
fn an_unknown_key_is_refused_and_its_nearest_is_named() {
    let error = load("[room]\nempty_timout_s = 3\n").unwrap_err().to_string();
    assert!(error.contains("room.empty_timout_s"), "{error}");
    assert!(error.contains("did you mean room.empty_timeout_s?"), "{error}");
}

#[test]
fn development_mode_knows_the_development_key_and_listens_on_loopback() {
    let config = load("bind = \"0.0.0.0\"\n").unwrap();
    assert_eq!(config.keys.get("devkey").map(String::as_str), Some("secret"));
    assert!(config.bind.is_loopback());
}

#[test]
fn every_port_keeps_its_distance_to_the_base() {
    let config = load("port_base = 20000\n").unwrap();
    assert_eq!(config.http().port(), 20000);
    assert_eq!(config.ice_tcp().port(), 20001);
    assert_eq!(config.udp(1).port(), 20003);
}

#[test]
fn a_webhook_key_that_is_not_configured_is_refused() {
    let error = load("[webhook]\nurls = [\"http://127.0.0.1:1/\"]\napi_key = \"other\"\n");
    assert!(error.unwrap_err().to_string().contains("webhook.api_key"));
}

#[test]
fn limits_of_chat_are_read_and_checked() {
    let config = load("[chat.limits]\nframe_bytes = 8192\n").unwrap();
    assert_eq!(config.chat.limits.frame_bytes, 8_192);
    let error = load("[chat.limits]\nsends_per_second = 0\n").unwrap_err().to_string();
    assert!(error.contains("chat.limits.sends_per_second"), "{error}");
    let error = load("[chat.limits]\nsend_per_second = 1\n").unwrap_err().to_string();
    assert!(error.contains("did you mean chat.limits.sends_per_second?"), "{error}");
}

#[test]
fn how_far_viewers_go_back_has_bounds() {
    assert_eq!(load("[live]\nhls_window_s = 600\n").unwrap().live.hls_window_s, 600);
    for wrong in ["hls_window_s = 5", "hls_window_s = 7200", "hls_unwatched_s = 61"] {
        let error = load(&format!("[live]\n{wrong}\n")).unwrap_err().to_string();
        assert!(error.contains("live.hls_window_s"), "{error}");
    }
}

#[test]
fn lists_of_addresses_have_networks_too() {
    let config =
        load("[live.play]\naddresses_denied = [\"192.0.2.0/24\", \"2001:db8::7\"]\n").unwrap();
    let [network, address] = &config.live.play.addresses_denied[..] else { panic!("{config:?}") };
    assert!(network.contains([192, 0, 2, 9].into()) && !address.contains([192, 0, 2, 9].into()));
    let error = load("[live.play]\naddresses = [\"192.0.2.0/33\"]\n").unwrap_err();
    assert!(format!("{error:#}").contains("a network like 192.0.2.0/24"), "{error:#}");
}

#[test]
fn no_key_at_all_is_refused_with_what_to_do() {
    let error = Config::load(None, Flags::default()).unwrap_err().to_string();
    assert!(error.contains("--dev"), "{error}");
}

#[test]
fn patience_with_the_silent_ends_after_they_were_told_of() {
    let patience = load("[rtc]\ntrack_timeout_s = 4\n").unwrap().rtc.timeouts();
    assert_eq!((patience.track_timeout.as_secs(), patience.peer_timeout.as_secs()), (4, 90));
    let error = load("[rtc]\nparticipant_timeout_s = 10\n").unwrap_err().to_string();
    assert!(error.contains("rtc.participant_timeout_s"), "{error}");
}

#[test]
fn a_blank_secret_is_refused_wherever_it_is_written() {
    for text in [
        "[keys]\ncommunity = \"\"\n",
        "[keys]\ncommunity = \"  \"\n",
        "[keys]\n\"\" = \"a secret of at least 32 letters, please\"\n",
        "[chat]\nsecret = \" \"\n",
        "[live.push]\nkeys = [\"\"]\n",
        "[live.play]\nkeys = [\"good enough for a test of this\", \" \"]\n",
    ] {
        let error = load(text).unwrap_err().to_string();
        assert!(error.contains("is empty") || error.contains("has no name"), "{text}: {error}");
    }
    // Chat's own is derived from the API keys unless there is one.
    assert!(load("[chat]\nsecret = \"\"\n").is_ok());
}

#[test]
fn a_short_secret_works_with_a_warning_that_does_not_show_it() {
    let config = load("[keys]\ncommunity = \"hunter2\"\n").unwrap();
    let warnings = config.warnings();
    let [warning] = &warnings[..] else { panic!("{warnings:?}") };
    assert!(warning.contains("community") && warning.contains("openssl rand"), "{warning}");
    assert!(!warning.contains("hunter2"), "{warning}");
    // The development key is no secret and is not meant to be.
    assert_eq!(load("").unwrap().warnings(), Vec::<String>::new());
}

#[test]
fn a_level_that_is_none_is_told_to_the_operator_and_the_node_starts() {
    let config = load("[log]\nlevel = \"verbose\"\n").unwrap();
    let warnings = config.warnings();
    assert!(
        matches!(&warnings[..], [reported] if reported.contains("did you mean debug?")),
        "{warnings:?}"
    );
    let config = load("[log]\nlevel = \"warning\"\n").unwrap();
    assert_eq!((&*config.log.filter().unwrap().directives, config.warnings().len()), ("warn", 0));
}

#[test]
fn a_variable_with_too_few_underscores_is_named_as_it_was_to_be() {
    let known = Figment::from(Serialized::defaults(Config::default())).extract().unwrap();
    for (given, meant) in [
        ("rtc_shards", Some("rtc.shards")),
        ("chat_limits_frame_bytes", Some("chat.limits.frame_bytes")),
        ("rtc_shard", None),
        ("version", None),
    ] {
        assert_eq!(in_section(given, &known).as_deref(), meant, "{given}");
    }
}

#[test]
fn a_key_that_goes_on_where_the_given_one_ends_is_the_nearest() {
    let error = load("port = 7880\n").unwrap_err().to_string();
    assert!(error.contains("did you mean port_base?"), "{error}");
}

#[test]
fn a_released_key_sets_what_its_current_name_sets() {
    let released = "[rtc]\nsilent_after_s = 2\ngone_after_s = 3\n[live]\npull_inside = true\n\
        mixer = 'a'\nmixes_per_key = 4\nminutes_per_key = 5\nimages = 'b'\n\
        [operators]\ntrail_days = 6";
    let current = "[rtc]\ntrack_timeout_s = 2\nparticipant_timeout_s = 3\n\
        [live]\npull_private_networks = true\n\
        [egress]\nworker = 'a'\nactive_per_key = 4\nminutes_per_key = 5\nimages = 'b'\n\
        [operators]\naudit_log_days = 6";
    let [released, current] = [released, current].map(|text| load(text).unwrap());
    assert_eq!(released.changes(&current).unwrap(), [""; 0]);
    assert_eq!((released.rtc.track_timeout_s, released.egress.active_per_key), (2, 4));
}

#[test]
fn both_names_of_a_key_must_agree() {
    let both = |value| load(&format!("live.mixes_per_key = 4\negress.active_per_key = {value}"));
    assert_eq!(both(4).unwrap().egress.active_per_key, 4);
    let error = format!("{:#}", both(5).unwrap_err());
    assert!(error.contains("live.mixes_per_key and egress.active_per_key"), "{error}");
}

#[test]
fn a_timeout_in_milliseconds_or_of_zero_is_refused() {
    assert_eq!(load("timeouts.write_s = 2").unwrap().timeouts.write(), Duration::from_secs(2));
    for wrong in ["node_lost_s = 10000", "write_s = 0", "hls_viewer_s = 0", "offline_s = 5000"] {
        let error = load(&format!("timeouts.{wrong}")).unwrap_err().to_string();
        assert!(error.contains(&wrong.replace('=', "is")) && error.contains("seconds"), "{error}");
    }
}

#[test]
fn an_unknown_key_of_an_ice_server_is_named_without_its_value() {
    let config = load("[[rtc.ice_servers]]\nurls = ['turn:a']\npassword = 'hunter2'").unwrap();
    let [warning] = &config.warnings()[..] else { panic!("{:?}", config.warnings()) };
    assert!(warning.contains("rtc.ice_servers.password") && !warning.contains("hunter2"));
}

#[test]
fn a_keys_file_is_read_as_people_write_it() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let read = |text| {
        std::fs::write(&file, text).unwrap();
        files::keys(file.path(), &mut Vec::new())
    };
    for text in ["\u{feff}[keys]\r\na = 'b:='\r\n", "# note: x\na = \"b:=\"", "a: b:=\r\n\n"] {
        assert_eq!(read(text).unwrap(), [("a".into(), "b:=".into())].into(), "{text}");
    }
    for text in ["", "hunter2", "a = hunter2", "keys = 'hunter2'", "a: b\nhunter2"] {
        let error = format!("{:#}", read(text).unwrap_err());
        assert!(error.contains("keys_file") && !error.contains("hunter2"), "{error}");
    }
}

#[test]
fn what_has_no_effect_in_a_keys_file_is_named() {
    let dir = tempfile::tempdir().unwrap();
    let [main, keys] = ["stoa.toml", "keys.toml"].map(|name| dir.path().join(name));
    let pointer = "keys_file = 'keys.toml'";
    std::fs::write(&main, pointer).unwrap();
    let read = |file: &Path, beside: &str| {
        std::fs::write(&keys, format!("{beside}\n[keys]\na = 'b'\nc = 'd'")).unwrap();
        Config::load(Some(file), Flags::default())
    };

    let error = read(&main, "applications.shop.keys = ['c']").unwrap_err().to_string();
    assert!(error.contains("[applications] in keys_file"), "{error}");
    let grants = "key_grants.c = ['roomJoin']";
    assert_eq!(crate::defects::find(&read(&main, grants).unwrap()).len(), 1);

    let config = read(&main, "above = 'hunter2'\nchat.sign_up = true").unwrap();
    assert!(config.warnings().concat().contains("ignored there: above, chat."));
    assert_eq!(crate::defects::find(&config), [""; 0]);

    let whole = read(&keys, &format!("{pointer}\n{grants}\nchat.sign_up = true")).unwrap();
    assert_eq!(whole.source.ignored, [""; 0]);
}

#[test]
fn a_key_of_livekit_is_answered_with_what_takes_its_place() {
    let error = load("rtc.use_external_ip = true").unwrap_err().to_string();
    assert!(error.contains("rtc.stun_servers"), "{error}");
}

#[test]
fn turning_tls_on_or_off_and_moving_its_port_need_a_restart() {
    let [off, on] = ["", "tls.domains = ['a.test']"].map(|text| load(text).unwrap());
    assert_eq!(off.changes(&on).unwrap(), ["tls.domains"]);
    assert!(on.can_reload("tls.domains", &on) && !on.can_reload("tls.port", &on));
    assert!(!off.can_reload("tls.domains", &on) && !on.can_reload("tls.domains", &off));
}

#[test]
fn key_grants_name_configured_keys_and_known_grants() {
    load("key_grants.devkey = [\"roomJoin\", \"library:read\"]\n").unwrap();
    for (text, cause) in [
        ("key_grants.devkee = []\n", "key_grants.devkee is not a configured API key"),
        ("key_grants.devkey = [\"join\"]\n", "unknown grant \"join\"; known are roomJoin"),
    ] {
        let error = load(text).unwrap_err().to_string();
        assert!(error.contains(cause), "{error}");
    }
}

#[test]
fn a_key_in_the_wrong_section_is_told_its_place() {
    for (text, place) in [
        ("[tls]\nbehind_proxy = true", "behind_proxy, above the first section"),
        ("domains = []", "domains below [tls]"),
        ("[tls]\nnode_ips = []", "node_ips below [rtc]"),
    ] {
        let error = load(text).unwrap_err().to_string();
        assert!(error.contains(place), "{error}");
    }
}

#[test]
fn settings_that_hardly_do_what_was_meant_cause_a_warning() {
    let file = tempfile::NamedTempFile::new().unwrap();
    for (text, cause, is_warned) in [
        ("bind = '127.0.0.1'\nrtc.node_ips = ['192.0.2.11']", "rtc.bind", true),
        ("bind = '127.0.0.1'\nbehind_proxy = true", "rtc.bind", true),
        ("bind = '127.0.0.1'\nbehind_proxy = true\nrtc.bind = '0.0.0.0'", "rtc.bind", false),
        ("bind = '127.0.0.1'", "rtc.bind", false),
        ("data = '~/stoa'", "working directory", true),
        ("data = ''", "working directory", true),
        ("live.push.keys = ['a', 'b']\nlive.play.keys = ['b']", "share a key", true),
        ("live.push.keys = ['a']\nlive.play.keys = ['b']", "share a key", false),
    ] {
        std::fs::write(&file, text).unwrap();
        let warnings = Config::read(Some(file.path()), Flags::default()).unwrap().warnings();
        assert_eq!(warnings.concat().contains(cause), is_warned, "{text}");
    }
}
