//! The pure parts, in virtual time. Outside peers judge the bytes in `tests/e2e/sms/`.

mod calls;
mod config;
mod http;
mod reports;
mod session;
mod text;

use serde_json::{Value, json};

use crate::carriers::{Carrier, CarrierConfig};

/// A valid table for a protocol, with some keys replaced.
fn config(protocol: &str, more: Value) -> CarrierConfig {
    let scheme = protocol.get(..4).filter(|scheme| scheme.ends_with("mpp")).unwrap_or("https");
    let mut table = json!({
        "name": "main",
        "protocol": protocol,
        "url": format!("{scheme}://carrier.test"),
        "username": "901234",
        "password": "s3cret",
    });
    table.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    serde_json::from_value(table).unwrap()
}

fn carrier(protocol: &str, more: Value) -> Carrier {
    Carrier::new(&config(protocol, more)).unwrap()
}

/// A `deliver_sm` from +4915112345678.
fn deliver_sm(esm_class: u8, coding: u8, message: &[u8], tlvs: &[u8]) -> Vec<u8> {
    let addresses = b"\0\x01\x014915112345678\0\0\x004455\0".as_slice();
    let fields = [esm_class, 0, 0, 0, 0, 0, 0, coding, 0, message.len().try_into().unwrap()];
    crate::carriers::wire::frame(&[5, 0, 77], &[addresses, &fields, message, tlvs].concat())
}
