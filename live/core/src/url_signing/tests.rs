//! Tests of URL signing and access lists.

use super::{
    AccessDenied, AccessRequest, AccessRules, Action, Network, NetworkError, Protocol,
    StreamAccess, sign,
};

const KEY: &str = "e12c46f2612d5106e2034781ab261ca3";
const NOW_S: u64 = 0x5C27_0000;

fn play<'a>(stream: &'a str, query: &'a str) -> AccessRequest<'a> {
    let protocol = Protocol::Hls;
    AccessRequest {
        action: Action::Play,
        protocol,
        app: None,
        stream,
        query,
        referer: None,
        address: None,
    }
}

#[test]
fn a_back_end_sees_a_query_without_its_signature() {
    let query =
        "txSecret=a&user=ada&&txSerect=b&_HLS_msn=3&txTime=c&txSince=d&txSinceSecret=e&flag";
    assert_eq!(play("test", query).unsigned_query(), "user=ada&flag");
}

fn gate(play: AccessRules) -> StreamAccess {
    StreamAccess { play, ..StreamAccess::default() }
}

fn keyed() -> StreamAccess {
    gate(AccessRules { keys: vec!["next".into(), KEY.into()], ..AccessRules::default() })
}

#[test]
fn a_url_signed_as_the_field_documents_it_is_let_in() {
    let query = "bizid=1&txSecret=f85a2ab363fe4deaffef9754d79da6fe&txTime=5C271099";
    assert_eq!(keyed().check(&play("test", query), NOW_S), Ok(()));
    assert_eq!(sign(KEY, "test", 0x5C27_1099), &query[8..]);
    assert_eq!(keyed().check(&play("test", &query.replace("Secret", "Serect")), NOW_S), Ok(()));
}

#[test]
fn a_signature_is_for_one_stream_one_key_and_until_its_time() {
    let query = sign(KEY, "test", 0x5C27_1099);
    let check = |stream, query: &str, now_s| keyed().check(&play(stream, query), now_s);
    assert_eq!(check("other", &query, NOW_S), Err(AccessDenied::Forged));
    assert_eq!(check("test", &query, 0x5C27_109A), Err(AccessDenied::Expired));
    // Moving the time forward breaks the sum, and so does writing it otherwise.
    assert_eq!(
        check("test", &query.replace("5C271099", "7C271099"), NOW_S),
        Err(AccessDenied::Forged)
    );
    assert_eq!(
        check("test", &query.replace("5C271099", "5c271099"), NOW_S),
        Err(AccessDenied::Forged)
    );
    assert_eq!(
        check("test", &sign("wrong", "test", 0x5C27_1099), NOW_S),
        Err(AccessDenied::Forged)
    );
    assert_eq!(check("test", "txTime=5C271099", NOW_S), Err(AccessDenied::Unsigned));
}

#[test]
fn a_signature_for_one_stream_is_none_for_another_whose_name_it_begins_with() {
    for longer in ["test6", "test0", "test6F"] {
        let digits = format!("txTime={}", &longer[4..]);
        let query = sign(KEY, longer, 0x5C27_1099);
        assert_eq!(keyed().check(&play(longer, &query), NOW_S), Ok(()));
        let query = query.replace("txTime=", &digits);
        assert_eq!(
            keyed().check(&play("test", &query), NOW_S),
            Err(AccessDenied::Forged),
            "{longer}"
        );
    }
    let query = sign(KEY, "test", 0x5C27_1099).replace("txTime=5", "txTime=");
    assert_eq!(keyed().check(&play("test5", &query), NOW_S), Err(AccessDenied::Expired));
}

#[test]
fn nothing_is_open_unless_it_is_said_to_be() {
    assert_eq!(
        StreamAccess::default().check(&play("test", ""), NOW_S),
        Err(AccessDenied::Unsigned)
    );
    let open = gate(AccessRules { open: true, ..AccessRules::default() });
    assert_eq!(open.check(&play("test", ""), NOW_S), Ok(()));
    let push = AccessRequest { action: Action::Push, ..play("test", "") };
    assert_eq!(open.check(&push, NOW_S), Err(AccessDenied::Unsigned));
}

#[test]
fn names_that_could_be_paths_are_refused() {
    let open = gate(AccessRules { open: true, ..AccessRules::default() });
    for name in ["", "..", ".hidden", "a/b", "a b", "ä", &"x".repeat(129)] {
        assert_eq!(open.check(&play(name, ""), NOW_S), Err(AccessDenied::Name), "{name}");
    }
    assert_eq!(open.check(&play("Show_1-a.b", ""), NOW_S), Ok(()));
}

#[test]
fn only_listed_pages_may_show_a_stream() {
    let referers = vec!["example.org".into(), "*.example.com".into()];
    let gate = gate(AccessRules { open: true, referers, ..AccessRules::default() });
    let check = |referer| gate.check(&AccessRequest { referer, ..play("test", "") }, NOW_S);
    for page in
        ["https://example.org/a", "http://u:p@EXAMPLE.org:8080", "https://a.b.example.com?x"]
    {
        assert_eq!(check(Some(page)), Ok(()), "{page}");
    }
    for page in
        ["https://example.com/", "https://evilexample.com", "https://evil.org/example.org", ""]
    {
        assert_eq!(check(Some(page)), Err(AccessDenied::Referer), "{page}");
    }
    assert_eq!(check(None), Err(AccessDenied::Referer));
}

#[test]
fn addresses_are_let_in_and_kept_out_by_list() {
    let home = network("192.0.2.1");
    let [inside, outside] = ["::ffff:192.0.2.1", "192.0.2.2"].map(|text| text.parse().unwrap());
    let only = gate(AccessRules { open: true, addresses: vec![home], ..AccessRules::default() });
    let but =
        gate(AccessRules { open: true, addresses_denied: vec![home], ..AccessRules::default() });
    let check = |gate: &StreamAccess, address| {
        gate.check(&AccessRequest { address, ..play("test", "") }, NOW_S)
    };
    assert_eq!(check(&only, Some(inside)), Ok(()));
    assert_eq!(check(&only, Some(outside)), Err(AccessDenied::Address));
    assert_eq!(check(&only, None), Err(AccessDenied::Address));
    assert_eq!(check(&but, Some(inside)), Err(AccessDenied::Address));
    assert_eq!(check(&but, Some(outside)), Ok(()));
    assert!(!only.play.is_cacheable() && !but.play.is_cacheable() && keyed().play.is_cacheable());
}

fn network(text: &str) -> Network {
    text.parse().unwrap()
}

#[test]
fn a_network_has_the_addresses_that_begin_like_it() {
    for (text, inside, outside) in [
        ("192.0.2.0/24", "192.0.2.255", "192.0.3.0"),
        ("192.0.2.77/24", "192.0.2.1", "192.0.1.255"),
        ("192.0.2.8/30", "192.0.2.11", "192.0.2.12"),
        ("2001:db8::/32", "2001:db8:ffff::1", "2001:db9::"),
        ("2001:db8::7", "2001:db8::7", "2001:db8::8"),
        ("::ffff:192.0.2.0/120", "192.0.2.9", "192.0.3.9"),
        ("0.0.0.0/0", "203.0.113.1", "2001:db8::1"),
        ("::/0", "2001:db8::1", "203.0.113.1"),
    ] {
        let network = network(text);
        assert!(network.contains(inside.parse().unwrap()), "{inside} is not in {text}");
        assert!(!network.contains(outside.parse().unwrap()), "{outside} is in {text}");
        assert_eq!(network.to_string().parse::<Network>(), Ok(network), "{text}");
    }
    assert_eq!(network("192.0.2.7/32").to_string(), "192.0.2.7");
    assert_eq!(network("::ffff:192.0.2.7").to_string(), "192.0.2.7");
    assert_eq!(network("192.0.2.7/0024").to_string(), "192.0.2.0/24");
}

#[test]
fn what_names_no_network_is_refused() {
    for text in [
        "",
        "example.org",
        "192.0.2",
        "192.0.2.0/33",
        "192.0.2.0/",
        "192.0.2.0/+8",
        "192.0.02.0/24",
        "::/129",
        "::ffff:192.0.2.0/129",
        "::ffff:192.0.2.0/24",
    ] {
        assert_eq!(text.parse::<Network>(), Err(NetworkError), "{text}");
    }
}

#[test]
fn a_subscriber_has_one_address_or_many_of_ipv6() {
    let of = |text: &str| Network::of_subscriber(text.parse().unwrap());
    assert_eq!(of("2001:db8::1"), of("2001:db8::ffff:1"));
    assert_ne!(of("2001:db8:0:1::1"), of("2001:db8::1"));
    assert_eq!(of("::ffff:192.0.2.1"), of("192.0.2.1"));
    assert_ne!(of("192.0.2.2"), of("192.0.2.1"));
}
