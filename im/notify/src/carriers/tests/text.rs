use serde_json::json;

use super::carrier;
use crate::carriers::{count_parts, text::Coding};

#[test]
fn parts_hold_160_or_153_septets_and_70_or_67_code_units() {
    for (unit, count, parts) in [
        ("a", 0, 1),
        ("a", 160, 1),
        ("a", 161, 2),
        ("Ç", 306, 2),
        ("a", 307, 3),
        ("€", 80, 1),
        ("€", 81, 2),
        ("ç", 70, 1),
        ("ç", 71, 2),
        ("`", 135, 3),
        ("\u{1b}", 71, 2),
        ("😀", 35, 1),
        ("😀", 67, 3),
    ] {
        assert_eq!(count_parts(&unit.repeat(count)), parts, "{count} times {unit:?}");
    }
}

#[test]
fn escapes_and_surrogate_pairs_are_not_cut_apart() {
    let text = format!("{}€{}", "a".repeat(152), "b".repeat(10));
    assert_eq!(Coding::Gsm.split(&text), ["a".repeat(152), format!("€{}", "b".repeat(10))]);
    let text = format!("{}😀{}", "a".repeat(66), "b".repeat(10));
    assert_eq!(Coding::Ucs2.split(&text), ["a".repeat(66), format!("😀{}", "b".repeat(10))]);
}

#[test]
fn every_septet_comes_back_from_its_character() {
    let basic = Vec::from_iter((0..128).filter(|&code| code != 0x1B));
    assert_eq!(Coding::Gsm.encode(&Coding::Gsm.decode(&basic)), basic);
    assert_eq!(Coding::Gsm.encode("@$_à€["), [0x00, 0x02, 0x11, 0x7F, 0x1B, 0x65, 0x1B, 0x3C]);
    assert_eq!(Coding::Gsm.decode(&[0x1B, 0x41, 0x80, 0x1B]), "A\u{fffd}");
}

#[test]
fn a_carrier_counts_parts_in_its_own_alphabet() {
    let latin1 = carrier("smpp", json!({ "smpp": { "alphabet": "latin1" } }));
    assert_eq!(latin1.count_parts(&"é".repeat(160)), 1);
    assert_eq!(latin1.count_parts(&"Δ".repeat(160)), 3);
    let cmpp = carrier("cmpp3", json!({}));
    assert_eq!([140, 141].map(|count| cmpp.count_parts(&"a".repeat(count))), [1, 3]);
}
