//! Receipts and inbound texts in `deliver_sm` and `data_sm` (sections 4.6.1, 4.7.1, appendix B).

use super::{HAS_HEADER, MESSAGE_PAYLOAD};
use crate::carriers::{
    Inbound, Receipt, Report,
    message::{field, international, receipt_cause},
    text::{Coding, skip_header},
    wire::{Reader, receipt_state, until_zero},
};

const RECEIPTED_MESSAGE_ID: u16 = 0x001E;
const NETWORK_ERROR_CODE: u16 = 0x0423;
const MESSAGE_STATE: u16 = 0x0427;
/// The bits of `esm_class` for a final and for an intermediate receipt.
const IS_RECEIPT: u8 = 0x24;
/// The values of `message_state`, as the text of a receipt spells them.
const STATES: [&str; 9] = [
    "SCHEDULED",
    "ENROUTE",
    "DELIVRD",
    "EXPIRED",
    "DELETED",
    "UNDELIV",
    "ACCEPTD",
    "UNKNOWN",
    "REJECTD",
];

struct Delivery<'a> {
    source: String,
    destination: String,
    esm_class: u8,
    data_coding: u8,
    message: &'a [u8],
    tlvs: &'a [u8],
}

/// Reads a `deliver_sm`, or else a `data_sm`.
pub(super) fn read(body: &[u8], is_deliver_sm: bool) -> Option<Report> {
    let mut reader = Reader(body);
    let _service_type = reader.c_string()?;
    let (source, destination) = (address(&mut reader)?, address(&mut reader)?);
    let esm_class = reader.u8()?;
    let (data_coding, message) = if is_deliver_sm {
        let [_protocol, _priority] = reader.array()?;
        let (_schedule, _validity) = (reader.c_string()?, reader.c_string()?);
        let [_receipt, _replace, data_coding, _canned] = reader.array()?;
        (data_coding, reader.counted()?)
    } else {
        let [_receipt, data_coding] = reader.array()?;
        (data_coding, [].as_slice())
    };
    let mut delivery =
        Delivery { source, destination, esm_class, data_coding, message, tlvs: reader.0 };
    if message.is_empty() {
        delivery.message = delivery.tlv(MESSAGE_PAYLOAD).unwrap_or_default();
    }
    if esm_class & IS_RECEIPT != 0 || delivery.tlv(RECEIPTED_MESSAGE_ID).is_some() {
        delivery.receipt().map(Report::Receipt)
    } else {
        delivery.inbound().map(Report::Inbound)
    }
}

fn address(reader: &mut Reader<'_>) -> Option<String> {
    const NATIONAL: u8 = 2;
    let [type_of_number, _plan] = reader.array()?;
    let address = reader.c_string()?;
    Some(if type_of_number == NATIONAL { field(&address) } else { international(&address) })
}

impl<'a> Delivery<'a> {
    fn tlv(&self, wanted: u16) -> Option<&'a [u8]> {
        let mut reader = Reader(self.tlvs);
        loop {
            let (tag, length) = (reader.u16()?, reader.u16()?);
            let value = reader.take(length.into())?;
            if tag == wanted {
                return Some(value);
            }
        }
    }

    /// TLVs win over the text, whose format the standard leaves to each vendor.
    fn receipt(&self) -> Option<Receipt> {
        // Without zero bytes, ASCII is left of a receipt that is written in UCS-2.
        let text = Coding::Latin1.decode(self.message).replace('\0', "");
        let id = self.tlv(RECEIPTED_MESSAGE_ID).map(until_zero).filter(|id| !id.is_empty());
        let id = id.as_deref().or_else(|| value_of(&text, "id:"))?;
        let state =
            self.tlv(MESSAGE_STATE).and_then(|state| STATES.get(usize::from(*state.last()?)));
        let state = state.copied().or_else(|| value_of(&text, "stat:"))?;
        let network_error = match self.tlv(NETWORK_ERROR_CODE) {
            Some(&[_network, high, low]) => u16::from_be_bytes([high, low]).to_string(),
            _ => String::new(),
        };
        Some(Receipt {
            id: field(id),
            reference: String::new(),
            to: self.source.clone(),
            state: receipt_state(state),
            cause: receipt_cause(state, value_of(&text, "err:").unwrap_or(&network_error)),
        })
    }

    fn inbound(self) -> Option<Inbound> {
        let has_header = self.esm_class & HAS_HEADER != 0;
        let message = if has_header { skip_header(self.message)? } else { self.message };
        let coding = match self.data_coding {
            0 | 0x10..=0x13 | 0xF0..=0xF3 => Coding::Gsm,
            8 | 0x18..=0x1B => Coding::Ucs2,
            _ => Coding::Latin1,
        };
        Some(Inbound { from: self.source, to: self.destination, text: coding.decode(message) })
    }
}

/// The word behind a key, in any case. What follows `text:` quotes the message and is not searched.
fn value_of<'a>(text: &'a str, key: &str) -> Option<&'a str> {
    let lower = text.to_ascii_lowercase();
    let head = lower.split("text:").next()?;
    let starts_word =
        |at: &usize| head.get(..*at).is_some_and(|s| !s.ends_with(char::is_alphabetic));
    let at = head.match_indices(key).map(|(at, _)| at).find(starts_word)?;
    let mut words = text.get(at + key.len()..head.len())?.split(' ');
    match words.next()? {
        // A space after the colon, unless the value is empty and the next key follows.
        "" => words.next().filter(|word| !word.contains(':') && !matches!(*word, "" | "done")),
        word => Some(word),
    }
}
