//! The PDUs of SMPP 3.4 (issue 1.2, sections 4 and 5) that a transceiver needs.

mod deliver;
mod submit;

use bytes::Bytes;

use crate::carriers::{
    CarrierConfig, ConfigError, SmppConfig, Submission,
    message::field,
    queue::{Answer, Part},
    wire::{Codec, Incoming, RESPONSE, Reader, Replies, Request, Statuses, frame, until_zero},
};

const GENERIC_NACK: u32 = 0;
const SUBMIT_SM: u32 = 4;
const DELIVER_SM: u32 = 5;
const UNBIND: u32 = 6;
const BIND_TRANSCEIVER: u32 = 9;
const ENQUIRE_LINK: u32 = 0x15;
const ALERT_NOTIFICATION: u32 = 0x102;
const DATA_SM: u32 = 0x103;

const INVALID_LENGTH: u32 = 0x02;
const INVALID_COMMAND: u32 = 0x03;
const NOT_BOUND: u32 = 0x04;
const TRY_LATER: u32 = 0x64;
/// Invalid destination: address, type of number, numbering plan.
const NUMBER_STATUSES: [u32; 3] = [0x0B, 0x50, 0x51];
/// System error, queue full, throttled.
const RETRY_STATUSES: [u32; 3] = [0x08, 0x14, 0x58];
/// Bind failed, invalid password, system id or system type. Quick retries get accounts locked.
const ACCOUNT_STATUSES: [u32; 4] = [0x0D, 0x0E, 0x0F, 0x53];

/// The bit of `esm_class` that announces a user data header.
const HAS_HEADER: u8 = 0x40;
const MESSAGE_PAYLOAD: u16 = 0x0424;

pub(crate) struct Smpp {
    bind: Vec<u8>,
    sender: String,
    options: SmppConfig,
    statuses: Statuses,
}

impl Smpp {
    pub(crate) fn new(config: &CarrierConfig) -> Result<Self, ConfigError> {
        config.require(!config.username.is_empty(), "username", "is missing")?;
        // The standard allows 15 and 8; many SMSCs hand out longer ones.
        config.require_ascii("username", &config.username, 64)?;
        config.require_ascii("password", &config.password, 64)?;
        config.require_ascii("smpp.system_type", &config.smpp.system_type, 12)?;
        submit::source(&config.sender).map_err(|problem| config.error("sender", problem))?;
        let account = [&config.username, &config.password, &config.smpp.system_type];
        let mut bind = Vec::from_iter(account.into_iter().flat_map(|text| c_string(text)));
        // The version, and no address range.
        bind.extend([0x34, 0, 0, 0]);
        let statuses = Statuses::new(config, &NUMBER_STATUSES, &RETRY_STATUSES)?;
        Ok(Self { bind, sender: config.sender.clone(), options: config.smpp.clone(), statuses })
    }

    fn decode_response(&self, command: u32, status: u32, body: &[u8]) -> Incoming {
        match (command, status) {
            (BIND_TRANSCEIVER, 0) => Incoming::Bound,
            (BIND_TRANSCEIVER, _) => Incoming::BindRefused {
                cause: format!("bind refused: {}", describe(status)),
                blames_account: ACCOUNT_STATUSES.contains(&status),
            },
            (SUBMIT_SM, 0) => Incoming::Answer(Answer::Accepted { id: field(&until_zero(body)) }),
            (SUBMIT_SM | GENERIC_NACK, NOT_BOUND) => {
                Incoming::Answer(Answer::NotSent { cause: describe(status) })
            }
            (SUBMIT_SM | GENERIC_NACK, _) => {
                Incoming::Answer(self.statuses.refusal(status, describe(status)))
            }
            (ENQUIRE_LINK, _) => Incoming::Other { reply: None },
            (UNBIND, _) => Incoming::Unbound,
            _ => Incoming::Unreadable { reply: None },
        }
    }
}

impl Codec for Smpp {
    fn header_bytes(&self) -> usize {
        16
    }

    fn count_parts(&self, text: &str) -> usize {
        submit::coding(&self.options, text).split(text).len()
    }

    fn split(&self, submission: &Submission, reference: u8) -> Result<Vec<Part<Bytes>>, String> {
        submit::split(&self.options, submission.sender_or(&self.sender), submission, reference)
    }

    fn encode(&self, sequence: u32, request: Request<'_>) -> Vec<u8> {
        let (command, body): (u32, &[u8]) = match request {
            Request::Bind { .. } => (BIND_TRANSCEIVER, &self.bind),
            Request::Submit(body) => (SUBMIT_SM, body),
            Request::KeepAlive => (ENQUIRE_LINK, &[]),
            Request::Unbind => (UNBIND, &[]),
        };
        frame(&[command, 0, sequence], body)
    }

    fn decode(&self, pdu: &[u8]) -> (u32, Incoming) {
        let mut reader = Reader(pdu);
        let [_, command, status, sequence] = [(); 4].map(|()| reader.u32().unwrap_or_default());
        let incoming = if command & RESPONSE == 0 {
            decode_request(command, sequence, reader.0)
        } else {
            self.decode_response(command & !RESPONSE, status, reader.0)
        };
        (sequence, incoming)
    }
}

fn decode_request(command: u32, sequence: u32, body: &[u8]) -> Incoming {
    let reply = |status, body: &[u8]| frame(&[command | RESPONSE, status, sequence], body);
    let nack = |status| Incoming::Unreadable {
        reply: Some(frame(&[GENERIC_NACK | RESPONSE, status, sequence], &[])),
    };
    match command {
        DELIVER_SM | DATA_SM => match deliver::read(body, command == DELIVER_SM) {
            Some(report) => {
                let replies = Replies { stored: reply(0, &[0]), later: reply(TRY_LATER, &[0]) };
                Incoming::Report(report, replies)
            }
            None => nack(INVALID_LENGTH),
        },
        ENQUIRE_LINK => Incoming::Other { reply: Some(reply(0, &[])) },
        ALERT_NOTIFICATION => Incoming::Other { reply: None },
        UNBIND => Incoming::Unbind { reply: reply(0, &[]) },
        _ => nack(INVALID_COMMAND),
    }
}

fn c_string(text: &str) -> impl Iterator<Item = u8> {
    text.bytes().chain([0])
}

/// A `command_status` for operators (section 5.1.3).
fn describe(status: u32) -> String {
    let meaning = match status {
        0x01 => "invalid message length",
        0x03 => "invalid command",
        0x04 => "not bound",
        0x05 => "already bound",
        0x08 => "system error",
        0x0A | 0x48 | 0x49 => "invalid sender",
        0x0B | 0x50 | 0x51 => "invalid recipient",
        0x0D => "bind failed",
        0x0E => "invalid password",
        0x0F => "invalid system id",
        0x14 => "queue full",
        0x45 => "submission failed",
        0x53 => "invalid system type",
        0x58 => "throttled",
        _ => "error",
    };
    format!("{meaning} (SMPP {status:#04x})")
}
