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
    assert_eq!(config.ice_tcp().unwrap().port(), 20001);
    assert_eq!(config.udp(1).port(), 20003);
}

#[test]
fn a_webhook_key_that_is_not_configured_is_refused() {
    let error = load("[webhook]\nurls = [\"http://127.0.0.1:1/\"]\napi_key = \"other\"\n");
    assert!(error.unwrap_err().to_string().contains("webhook.api_key"));
    for setting in ["callbacks.api_key", "push.webhook.api_key"] {
        let error = load(&format!("{setting} = 'other'")).unwrap_err().to_string();
        assert!(error.contains(setting), "{error}");
    }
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

fn with_variables(variables: &[(&str, &str)]) -> anyhow::Result<Config> {
    let variables = variables.iter().filter_map(|(name, text)| Variable::new(name, text));
    let mut layers = Layers::new()?;
    layers.add_file(files::parse("rtc.participant_timeout_s = 50\nlive.store.region = 'eu'")?)?;
    layers.add_variables(&variables.collect::<Vec<_>>())?;
    layers.config()
}

#[test]
fn variables_override_the_file_key_by_key_under_any_name() {
    let config = with_variables(&[
        ("STOA_RTC__PARTICIPANT_TIMEOUT_S", "2m"),
        ("STOA_LIVE__STORE", "{bucket = recordings}"),
        ("STOA_PUBLIC_IP", "192.0.2.11"),
        ("STOA_RTC__NODE_IPS", ""),
        ("STOA_DOMAIN", ""),
        ("STOA_KEYS__PORT", "0123"),
        ("STOA_BEHIND_PROXY", "1"),
        ("STOA_API_KEY", "of a back end"),
    ]);
    let Config { rtc, live, domain, keys, behind_proxy, .. } = config.unwrap();
    assert_eq!(rtc.participant_timeout_s, 120);
    assert_eq!([live.store.bucket, live.store.region], ["recordings", "eu"]);
    assert_eq!(rtc.node_ips, [IpAddr::from([192, 0, 2, 11])]);
    assert_eq!(keys, [("port".into(), "0123".into())].into());
    assert!(behind_proxy && domain.is_none());
}

#[test]
fn a_wrong_variable_is_named_and_so_is_the_right_one() {
    for (name, text, told) in [
        ("STOA_RTC_SHARDS", "1", "did you mean STOA_RTC__SHARDS?"),
        ("STOA_CHAT_LIMITS_FRAME_BYTES", "1", "did you mean STOA_CHAT__LIMITS__FRAME_BYTES?"),
        ("STOA_DAAT", "/data", "did you mean STOA_DATA?"),
        ("STOA_IMAGE", "stoa", "another prefix"),
        ("STOA_PUSH__WEB", "{enabled = 2}", "push.web.enabled (from the variable STOA_PUSH__WEB)"),
        ("STOA_PUBLIC_IP", "a.example", "rtc.node_ips[0] (from the variable STOA_PUBLIC_IP) must"),
    ] {
        let error = with_variables(&[(name, text)]).unwrap_err().to_string();
        assert!(error.contains(name) && error.contains(told), "{error}");
    }
}

#[test]
fn values_are_read_as_people_write_them() {
    for (written, plain) in [
        ("room.empty_timeout_s = '10m'", "room.empty_timeout_s = 600"),
        ("room.empty_timeout_s = '1H 30min'", "room.empty_timeout_s = 5400"),
        ("push.delay_ms = '1.5s'", "push.delay_ms = 1500"),
        ("live.recordings_days = '2weeks'", "live.recordings_days = 14"),
        ("cluster.level_after_h = '2days'", "cluster.level_after_h = 48"),
        ("library.ingest.bytes_max = '2GB'", "library.ingest.bytes_max = 2_000_000_000"),
        ("storage.scrub_bytes_per_s = '1 MiB'", "storage.scrub_bytes_per_s = 1_048_576"),
        ("cluster.cache_mib = '1GiB'", "cluster.cache_mib = 1024"),
        ("rtc.slow_data_bps = '64kbps'", "rtc.slow_data_bps = 64_000"),
        ("port_base = '8100'", "port_base = 8100"),
        ("live.rtmp_port = false", "live.rtmp_port = 0"),
        ("tls.redirect_port = 'off'", "tls.redirect_port = 0"),
        ("chat.sign_up = 'Yes'", "chat.sign_up = true"),
        ("chat.findable_by_default = 0", "chat.findable_by_default = false"),
        ("rtc.bind = 'localhost'", "rtc.bind = '127.0.0.1'"),
        ("tls.domains = 'a.example'", "tls.domains = ['a.example']"),
        ("domain = 'https://Bücher.example./'", "domain = 'xn--bcher-kva.example'"),
        ("[rtc.ice_servers]\nurls = ['stun:a']", "[[rtc.ice_servers]]\nurls = ['stun:a']"),
        ("sms.carriers = [{ timeout_s = '1m' }]", "sms.carriers = [{ timeout_s = 60 }]"),
    ] {
        let [read, plain] = [written, plain].map(|text| load(text).expect(text));
        assert_eq!(read.changes(&plain).unwrap(), [""; 0], "{written}");
    }
}

#[test]
fn an_error_names_the_key_and_a_right_value_and_never_the_wrong_one() {
    for (text, told) in [
        ("drain_s = 'hunter2'", "drain_s must be a whole number of seconds, such as 30 or"),
        ("tls.hsts_s = '6M'", "tls.hsts_s must be a whole number of seconds"),
        ("push.webhook.url = 'hunter2.example'", "push.webhook.url must be a URL"),
        ("[keys]\ndomain = 'hunter2.example'", "domain stands among the API keys"),
        ("drain_s = '1500ms'", "drain_s must be a whole number of seconds"),
        ("cluster.cache_mib = '2kB'", "cluster.cache_mib must be a size such as"),
        ("tls.port = 70000", "tls.port must be a port number such as 8443, at most 65535"),
        ("rtc.udp_port = 0", "the node cannot do without it"),
        ("chat.sign_up = 'hunter2'", "chat.sign_up must be true or false"),
        ("[keys]\nbehind_proxy = 'true'", "behind_proxy stands among the API keys"),
        ("[keys]\nport_base = '8880'", "port_base stands among the API keys"),
        ("[keys]\nbehind_proxy = true", "a setting belongs above the first section"),
        ("chat.secret = 12345", "chat.secret must be a text in quotes"),
        ("live.push.keys = 'hunter2,b'", "live.push.keys must be a list, as in keys = ["),
        ("rtc.node_ips = ['hunter2.example']", "a name belongs in domain"),
        ("domain = '192.0.2.11'", "an IP address belongs in rtc.node_ips"),
        ("domain = 'hunter2.example:8443'", "domain must be one DNS name"),
        ("otlp.endpoint = 'me:hunter2@collector'", "otlp.endpoint must be a URL such as"),
        ("live.store.addressing = 'hunter2'", "must be one of \"auto\""),
        ("sms.budgets = [{ country = 'DE' }]", "sms.budgets[0] lacks the key daily"),
        ("live.outputs = [{ recrod = true }]", "did you mean record?"),
        ("rtc = 'hunter2'", "rtc must be a section"),
        ("rtc = ['hunter2']", "rtc must be a section"),
        ("\nport: hunter2", "line 2, at column 7, looks like YAML"),
        ("chat.secret = hunter2", "needs quotes"),
        ("[rtc]\n[rtc]", "repeats a key or a section"),
    ] {
        let error = format!("{:#}", load(text).unwrap_err());
        assert!(error.contains(told) && !error.contains("hunter2"), "{text}: {error}");
    }
}

#[test]
fn a_guess_gets_advice_or_the_choices_and_no_key_of_another_meaning() {
    for (text, told) in [
        ("s3.bucket = 'a'", "[live.store] for recordings"),
        ("turn.enabled = true", "TURN is on if"),
        ("files.store.force_path_style = true", "addressing"),
        ("storage.size = 1", "[storage] has copies, "),
        ("banana = 1", "docs/reference/keys.md"),
        ("room.emptyTimeoutS = 1", "did you mean room.empty_timeout_s?"),
        ("applications.shop.limits.stream = 1", "did you mean applications.shop.limits.streams?"),
    ] {
        let error = load(text).unwrap_err().to_string();
        assert!(error.contains(told), "{text}: {error}");
    }
}

#[test]
fn a_name_that_the_certificate_lacks_is_a_warning() {
    let file = tempfile::NamedTempFile::new().unwrap();
    for (more, expected) in [
        ("turn = { tcp_port = 443, domain = 'A.example' }", ""),
        ("turn = { tcp_port = 443, domain = 'b.example' }", "turn.domain is b.example"),
        ("turn = { udp_port = 3478, domain = 'b.example' }", ""),
        ("tls.domains = ['b.example']", "domain is a.example"),
    ] {
        std::fs::write(&file, format!("domain = 'a.example'\n{more}")).unwrap();
        let config = Config::read(Some(file.path()), Flags::default()).unwrap();
        let warnings = config.certificate_warnings().concat();
        assert_eq!(warnings.split(',').next(), Some(expected), "{more}");
    }
}

#[test]
fn a_domain_brings_a_certificate_unless_something_else_has_https() {
    let file = tempfile::NamedTempFile::new().unwrap();
    for (more, ordered, url) in [
        ("", &["a.example"][..], "https://a.example"),
        ("tls.port = 8443\npath_prefix = '/stoa'", &["a.example"], "https://a.example:8443/stoa"),
        ("behind_proxy = true", &[], "https://a.example"),
        ("tls = { certificate = 'a.pem', key = 'b.pem' }", &[], "https://a.example"),
        (
            "tls.domains = ['b.example', 'a.example']",
            &["b.example", "a.example"],
            "https://a.example",
        ),
    ] {
        std::fs::write(&file, format!("domain = 'a.example'\n{more}")).unwrap();
        let config = Config::read(Some(file.path()), Flags::default()).unwrap();
        assert_eq!(config.tls.domains, ordered, "{more}");
        assert_eq!(config.https_url().as_deref(), Some(url), "{more}");
    }
}

#[test]
fn each_listener_moves_by_its_own_key_and_the_optional_ones_turn_off() {
    let ports = |text: &str| {
        let config = load(&format!("rtc.shards = 2\n{text}")).unwrap();
        let mut ports: Vec<u16> = config.listeners().iter().map(|it| it.address.port()).collect();
        ports.sort_unstable();
        ports
    };
    assert_eq!(ports(""), [1935, 7880, 7881, 7882, 7883, 7890, 9000]);
    assert_eq!(ports("port_base = 100"), [100, 101, 102, 103, 110, 111, 111]);
    let moved = "live.rtmp_port = 1\nrtc.tcp_port = 2\nrtc.udp_port = 3\ncluster.port = 5";
    assert_eq!(ports(moved), [1, 2, 3, 4, 5, 7880, 9000]);
    let off = "live.rtmp_port = 0\nlive.srt_port = 0\nrtc.tcp_port = 0";
    assert_eq!(ports(off), [7880, 7882, 7883, 7890]);
}

#[test]
fn a_livekit_yaml_is_translated_and_the_rest_is_named() {
    let yaml = "
port: 7990
bind_addresses: ['']
redis: { address: 'hunter2:6379' }
rtc:
  port_range_start: 50000
  port_range_end: 50003
  use_external_ip: true
  node_ip: 192.0.2.11
  turn_servers: [{ host: t.example, port: 443, protocol: tls, username: u, credential: c }]
room:
  empty_timeout: 600
  enabled_codecs: [{ mime: audio/opus }, { mime: audio/red }, { mime: video/vp8 }]
turn: { enabled: false, udp_port: 3478 }
audio: { active_level: 30 }
keys: { a.b: 'a: secret', numeric: 12345678901234567890123456789012 }
";
    let livekit::Translation { keys, settings, left_out } = livekit::Translation::of(yaml).unwrap();
    let lines: String = settings.iter().map(|(key, value)| format!("{key} = {value}\n")).collect();
    let expected = "port_base = 7990\nroom.empty_timeout_s = 600\nlibrary.recordings.exported = false
        [rtc]\nudp_port = 50000\nshards = 4\nstun_servers = ['stun.l.google.com:19302']
        codecs = ['audio/opus', 'video/vp8']
        ice_servers = [{ urls = ['turns:t.example:443?transport=tcp'], username = 'u', credential = 'c' }]";
    assert_eq!(load(&lines).unwrap().changes(&load(expected).unwrap()).unwrap(), [""; 0]);
    assert_eq!(Vec::from_iter(keys.values()), ["a: secret", "12345678901234567890123456789012"]);

    let chart = "livekit: { key_file: k }\nstoreKeysInSecret: { enabled: true, keys: { a: b } }";
    assert_eq!(livekit::Translation::of(chart).unwrap().keys["a"], "b");

    let [address, audio, redis] = &left_out[..] else { panic!("{left_out:?}") };
    assert!(address.starts_with("rtc.node_ip is left out"), "{address}");
    assert!(audio.starts_with("audio.active_level is left out"), "{audio}");
    assert!(redis.contains("without Redis") && !redis.contains("hunter2"), "{redis}");
}

#[test]
fn a_key_that_goes_on_where_the_given_one_ends_is_the_nearest() {
    let error = load("port = 7880\n").unwrap_err().to_string();
    assert!(error.contains("did you mean port_base?"), "{error}");
}

#[test]
fn both_names_of_a_key_must_agree() {
    let both = |address| load(&format!("public_ip = '192.0.2.1'\nrtc.node_ips = ['{address}']"));
    assert_eq!(both("192.0.2.1").unwrap().rtc.node_ips, [IpAddr::from([192, 0, 2, 1])]);
    let error = format!("{:#}", both("192.0.2.2").unwrap_err());
    assert!(error.contains("public_ip and rtc.node_ips"), "{error}");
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
    let error = load("[[rtc.ice_servers]]\nurls = ['turn:a']\npassword = 'hunter2'").unwrap_err();
    let message = format!("{error:#}");
    assert!(message.contains("unknown key password") && !message.contains("hunter2"), "{message}");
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
        let secret = "9f1c2d6a7b3e4f50817263544a5b6c7d";
        std::fs::write(&keys, format!("{beside}\n[keys]\na = '{secret}'\nc = '{secret}'")).unwrap();
        Config::load(Some(file), Flags::default())
    };

    let error = read(&main, "applications.shop.keys = ['c']").unwrap_err().to_string();
    assert!(error.contains("[applications] in keys_file"), "{error}");
    let grants = "key_grants.c = ['roomJoin']";
    assert_eq!(read(&main, grants).unwrap().key_files().refused, ["c"]);

    let separate = read(&main, "library.separate_keys = ['c']").unwrap();
    assert_eq!(separate.key_files().refused, ["c"]);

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
        ("hsts_s = 1", "hsts_s below [tls]"),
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
        ("egress.worker = './missing'", "is no program", true),
        ("keys.a = 'k3Zq8Lw0uXr5TnB7'", "has 16 bytes, fewer than 32", true),
    ] {
        std::fs::write(&file, text).unwrap();
        let warnings = Config::read(Some(file.path()), Flags::default()).unwrap().warnings();
        assert_eq!(warnings.concat().contains(cause), is_warned, "{text}");
    }
}

#[test]
fn a_livekit_file_that_nests_too_deep_is_refused() {
    let link = |level: usize| format!("a{}: &a{0} [*a{level}]\n", level + 1);
    let aliases = format!("a0: &a0 []\n{}", String::from_iter((0..40).map(link)));
    for yaml in [format!("keys:\n{}x", "- ".repeat(50_000)), aliases] {
        let error = livekit::Translation::of(&yaml).unwrap_err().to_string();
        assert!(error.contains("nests more than"), "{error}");
    }
}

#[test]
fn a_file_that_nests_too_deep_is_refused_and_strings_and_comments_do_not_count() {
    let marks = "[{.".repeat(40);
    let flat = format!(
        "# it's {marks}\na = '{marks}\\'\nb = \"\\\"{marks}\"\nc = '''\n'{marks}''''\nd = [{}]\n",
        "{ e.f = [1.5, ''] }, ".repeat(40)
    );
    files::parse(&flat).unwrap();

    let level = format!("{{ {}a = ", "a.".repeat(30));
    let deep = format!("{flat}x = {}1{}", level.repeat(30), "}".repeat(30));
    let error = files::parse(&deep).unwrap_err().to_string();
    assert!(error.contains("nests more than"), "{error}");
}
