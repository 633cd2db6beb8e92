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
    assert_eq!(config.chat.limits.frame_bytes, Some(8_192));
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
fn keys_are_read_one_a_line() {
    let keys = keys_from_text("a: b\n c : d \n").unwrap();
    assert_eq!(keys.get("c").map(String::as_str), Some("d"));
    assert!(keys_from_text("nonsense").is_err());
}

#[test]
fn no_key_at_all_is_refused_with_what_to_do() {
    let error = Config::load(None, Flags::default()).unwrap_err().to_string();
    assert!(error.contains("--dev"), "{error}");
}

#[test]
fn patience_with_the_silent_ends_after_they_were_told_of() {
    let patience = load("[rtc]\nsilent_after_s = 4\n").unwrap().rtc.patience();
    assert_eq!((patience.silent_after.as_secs(), patience.gone_after.as_secs()), (4, 90));
    let error = load("[rtc]\ngone_after_s = 10\n").unwrap_err().to_string();
    assert!(error.contains("rtc.gone_after_s"), "{error}");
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
        matches!(&warnings[..], [told] if told.contains("did you mean debug?")),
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
