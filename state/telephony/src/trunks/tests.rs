use alloc::{collections::BTreeSet, string::String, vec::Vec};

use proto::error::ErrorCode;
use state_machine::testing::Replica;
use state_registry::DOMAINS;

use super::*;

fn numbers(written: &[&str]) -> BTreeSet<PhoneNumber> {
    written.iter().map(|number| PhoneNumber::new(number)).collect()
}

fn entry_of(id: &str, scope: Scope) -> SipEntry {
    SipEntry { id: id.into(), revision: 0, scope, description: Vec::new(), sealed: Vec::new() }
}

fn trunk(id: &str, called: &[&str], networks: &[&str]) -> SipEntry {
    let networks = networks.iter().map(|network| Network::parse(network).unwrap()).collect();
    let scope = InboundScope { called: numbers(called), networks, ..InboundScope::default() };
    entry_of(id, Scope::InboundTrunk(scope))
}

fn rule(id: &str, trunks: &[&str], called: &[&str], pin: Option<u8>) -> SipEntry {
    let trunks = trunks.iter().copied().map(String::from).collect();
    let pin = pin.map(|byte| [byte; 32]);
    entry_of(
        id,
        Scope::Rule(RuleScope { trunks, called: numbers(called), pin, ..RuleScope::default() }),
    )
}

fn call(called: &str, source: &str) -> IncomingCall {
    let caller = PhoneNumber::new("+15550111");
    IncomingCall { called: PhoneNumber::new(called), caller, source: source.parse().unwrap() }
}

fn put(replica: &mut Replica, entry: SipEntry) -> Result<(), ErrorCode> {
    replica.apply::<SipTrunks>(&TrunkCommand::Put(entry)).map_err(|error| error.code)
}

#[test]
fn a_number_is_the_same_however_it_is_written() {
    assert_eq!(numbers(&["+1 (555) 010-0", "15550100", " +1.555.0100"]).len(), 1);
    assert_eq!(numbers(&["ada.king", "adaking"]).len(), 2);
}

#[test]
fn a_network_holds_its_addresses_in_both_families() {
    let network = Network::parse("198.51.100.0/24").unwrap();
    assert!(network.contains("198.51.100.7".parse().unwrap()));
    assert!(network.contains("::ffff:198.51.100.7".parse().unwrap()));
    assert!(!network.contains("198.51.101.7".parse().unwrap()));

    let is_everything = |text| Network::parse(text).unwrap().is_everything();
    assert_eq!(
        ["0.0.0.0/0", "::/0", "10.0.0.0/8", "2001:db8::/32"].map(is_everything),
        [true, true, false, false]
    );
    for text in ["sip.example.com", "10.0.0.1:5060", "10.0.0.0/33", "::/129", ""] {
        assert_eq!(Network::parse(text), None, "{text}");
    }
}

#[test]
fn a_trunk_that_lists_the_number_beats_one_that_lists_none() {
    let entries =
        [trunk("ST_any", &[], &["10.0.0.0/8"]), trunk("ST_own", &["+100"], &["10.1.0.0/16"])];
    let best =
        |called, source| best_trunk(&entries, &call(called, source)).map(|it| it.id.as_str());

    assert_eq!(best("100", "10.1.0.1"), Some("ST_own"));
    assert_eq!(best("100", "10.2.0.1"), Some("ST_any"));
    assert_eq!(best("200", "10.1.0.1"), Some("ST_any"));
    assert_eq!(best("100", "11.0.0.1"), None);
}

#[test]
fn a_call_that_an_application_refuses_goes_to_nobody_else() {
    let entries = [trunk("ST_any", &[], &[]), trunk("shop--ST_a", &["+100"], &["10.1.0.0/16"])];
    let best =
        |called, source| best_trunk(&entries, &call(called, source)).map(|it| it.id.as_str());

    assert_eq!(best("100", "10.1.0.1"), Some("shop--ST_a"));
    assert_eq!(best("100", "10.2.0.1"), None);
    assert_eq!(best("200", "10.2.0.1"), Some("ST_any"));
}

#[test]
fn rules_rank_by_trunk_then_numbers_then_pin() {
    let entries = [
        rule("SDR_any", &[], &[], None),
        rule("SDR_number", &[], &["100"], None),
        rule("SDR_other", &["ST_b"], &[], None),
        rule("SDR_trunk", &["ST_a"], &[], None),
        rule("SDR_pin", &["ST_a"], &[], Some(1)),
    ];
    let rules = matching_rules(&entries, "ST_a", &call("+100", "10.0.0.1"));
    let ids: Vec<&str> = rules.iter().map(|(entry, _)| entry.id.as_str()).collect();
    assert_eq!(ids, ["SDR_pin", "SDR_trunk", "SDR_number", "SDR_any"]);
}

#[test]
fn entries_that_would_tie_for_a_call_are_refused() {
    let mut replica = Replica::new(DOMAINS);
    put(&mut replica, trunk("ST_a", &["+100", "+200"], &["10.0.0.0/8"])).unwrap();
    assert_eq!(
        put(&mut replica, trunk("ST_b", &["200"], &["10.1.0.1"])),
        Err(ErrorCode::SipOverlap)
    );
    put(&mut replica, trunk("ST_b", &["200"], &["11.0.0.1"])).unwrap();

    put(&mut replica, rule("SDR_a", &["ST_a"], &[], Some(1))).unwrap();
    let both = ["ST_a", "ST_b"];
    assert_eq!(put(&mut replica, rule("SDR_b", &both, &[], Some(1))), Err(ErrorCode::SipOverlap));
    put(&mut replica, rule("SDR_b", &both, &[], Some(2))).unwrap();
}

#[test]
fn a_rule_names_only_trunks_that_existed() {
    let mut replica = Replica::new(DOMAINS);
    let first = rule("SDR_a", &["ST_a"], &[], None);
    assert_eq!(put(&mut replica, first.clone()), Err(ErrorCode::SipEntryNotFound));

    put(&mut replica, trunk("ST_a", &[], &[])).unwrap();
    put(&mut replica, first.clone()).unwrap();
    replica.apply::<SipTrunks>(&TrunkCommand::Delete { id: "ST_a".into() }).unwrap();
    put(&mut replica, SipEntry { revision: 1, ..first }).unwrap();
}

#[test]
fn of_two_updates_of_one_revision_the_second_is_refused() {
    let mut replica = Replica::new(DOMAINS);
    let update = |called| SipEntry { revision: 1, ..trunk("ST_a", &[called], &[]) };
    assert_eq!(put(&mut replica, update("1")), Err(ErrorCode::SipEntryNotFound));

    put(&mut replica, trunk("ST_a", &[], &[])).unwrap();
    put(&mut replica, update("1")).unwrap();
    put(&mut replica, update("1")).unwrap();
    assert_eq!(put(&mut replica, update("2")), Err(ErrorCode::PreconditionFailed));
}
