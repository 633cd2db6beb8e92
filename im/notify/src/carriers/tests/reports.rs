use serde_json::json;

use super::{carrier, deliver_sm};
use crate::carriers::{ReceiptState, Report, wire::frame};

fn read(protocol: &str, pdu: &[u8]) -> Option<Report> {
    carrier(protocol, json!({})).replay(pdu).pop()
}

fn receipt(text: &[u8], tlvs: &[u8]) -> Option<(String, ReceiptState, String)> {
    let Report::Receipt(receipt) = read("smpp", &deliver_sm(4, 0, text, tlvs))? else { panic!() };
    assert_eq!(receipt.to, "+4915112345678");
    Some((receipt.id, receipt.state, receipt.cause))
}

#[test]
fn the_text_of_a_receipt_is_read_in_each_vendors_spelling() {
    use ReceiptState::{Delivered, Failed, Pending};
    for (text, id, state, cause) in [
        ("id:00a1 sub:001 dlvrd:001 stat:DELIVRD err:000 text:hi", "00a1", Delivered, "DELIVRD"),
        ("Id: 7 Stat: undeliv Err:034 Text:stat:DELIVRD", "7", Failed, "undeliv 034"),
        ("smscid:9 id:7 stat:ENROUTE err: done date:26", "7", Pending, "ENROUTE"),
        ("\0i\0d\0:\x007\0 \0s\0t\0a\0t\0:\0E\0X\0P\0I\0R\0E\0D", "7", Failed, "EXPIRED"),
    ] {
        assert_eq!(receipt(text.as_bytes(), &[]), Some((id.into(), state, cause.into())), "{text}");
    }
    assert_eq!(receipt(b"stat:DELIVRD text:id:7", &[]), None);
}

#[test]
fn tlvs_win_over_the_text_and_suffice_alone() {
    let tlvs = b"\0\x1e\0\x03ff\0\x04\x27\0\x01\x05\x04\x23\0\x03\x03\0\x22";
    let failed = |cause: &str| Some(("ff".into(), ReceiptState::Failed, cause.into()));
    assert_eq!(receipt(b"", tlvs), failed("UNDELIV 34"));
    assert_eq!(receipt(b"id:255 stat:DELIVRD err:001", tlvs), failed("UNDELIV 001"));
}

#[test]
fn inbound_texts_are_decoded_without_their_header() {
    for (pdu, text) in [
        (deliver_sm(0, 0, b"STOP\0\x1b\x65", &[]), "STOP@€"),
        (deliver_sm(0x40, 8, b"\x05\0\x03\x01\x02\x01\x90\x00\x8b\xa2", &[]), "退订"),
        (deliver_sm(0, 3, b"", b"\x04\x24\0\x05ARR\xcaT"), "ARRÊT"),
    ] {
        let Some(Report::Inbound(inbound)) = read("smpp", &pdu) else { panic!("{text}") };
        assert_eq!([inbound.from, inbound.to, inbound.text], ["+4915112345678", "4455", text]);
    }
}

#[test]
fn a_cmpp_3_gateway_may_send_the_short_receipt_of_cmpp_2() {
    let number = |width| format!("{:\0<width$}", "13800138000").into_bytes();
    let content = [&[0xFF; 8], b"MK:0012".as_slice(), &[b'0'; 20], &number(21), &[0; 4]].concat();
    let body = [&[0; 42], number(33).as_slice(), &[1, 60], &content, &[0; 20]].concat();
    let Some(Report::Receipt(receipt)) = read("cmpp3", &frame(&[5, 1], &body)) else { panic!() };
    assert_eq!((receipt.id, receipt.state), (u64::MAX.to_string(), ReceiptState::Failed));
    assert_eq!([receipt.to, receipt.cause], ["+8613800138000", "MK:0012"]);
}
