//! Settings and the URLs that they give.

use sfu_turn::Config;

#[test]
fn turn_is_off_by_default_and_errors_name_their_key() {
    let default = Config::default;
    assert!(!default().is_enabled() && default().check().is_ok());
    for (config, key) in [
        (Config { cert_file: "a.pem".into(), ..default() }, "key_file"),
        (Config { http: true, ..default() }, "tcp_port"),
        (Config { relay_port_min: 50_000, ..default() }, "relay_port_max"),
        (Config { credential_ttl_s: 0, ..default() }, "credential_ttl_s"),
        (Config { allocations_max: 0, ..default() }, "allocations_max"),
        (Config { domain: "turn:a".into(), ..default() }, "domain"),
        (Config { peers_denied: vec!["10.0.0.0/33".into()], ..default() }, "peers_denied"),
    ] {
        assert!(config.check().unwrap_err().to_string().contains(key), "{key}");
    }
}

#[test]
fn urls_name_the_configured_ports() {
    let ips = ["2001:db8::1", "203.0.113.1", "203.0.113.2"].map(|ip| ip.parse().unwrap());
    let udp = Config { udp_port: 1, ..Config::default() };
    let expected = ["turn:203.0.113.1:1?transport=udp", "turn:[2001:db8::1]:1?transport=udp"];
    assert_eq!(udp.urls(&ips, true), expected);
    let tls = Config { tcp_port: 2, domain: "a".into(), ..Config::default() };
    assert_eq!(tls.urls(&ips, true), ["turn:a:2?transport=tcp", "turns:a:2?transport=tcp"]);
}
