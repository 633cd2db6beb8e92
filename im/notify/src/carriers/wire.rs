//! What SMPP and CMPP have in common: framing, the kinds of PDU, and the states of receipts.

use bytes::Bytes;

use crate::carriers::{
    CarrierConfig, ConfigError, Fault, ReceiptState, Report, Submission,
    queue::{Answer, Part},
};

/// The longest PDU that is read.
pub(crate) const PDU_BYTES_MAX: usize = 64 * 1024;
/// The bit of a command that marks a response.
pub(crate) const RESPONSE: u32 = 0x8000_0000;
pub(crate) const TOO_LONG: &str = "the text has more than 255 parts";

/// A protocol whose PDUs start with their length in 32 bits.
pub(crate) trait Codec: Send + Sync {
    /// The length of a PDU without a body.
    fn header_bytes(&self) -> usize;

    fn count_parts(&self, text: &str) -> usize;

    /// The bodies of [`Request::Submit`] for a text, at least one, or why it cannot be sent.
    fn split(&self, submission: &Submission, reference: u8) -> Result<Vec<Part<Bytes>>, String>;

    fn encode(&self, sequence: u32, request: Request<'_>) -> Vec<u8>;

    /// Reads one whole PDU, and gives its sequence number. Total.
    fn decode(&self, pdu: &[u8]) -> (u32, Incoming);
}

/// What we ask of a carrier.
#[derive(Clone, Copy)]
pub(crate) enum Request<'a> {
    Bind { at: jiff::Timestamp },
    Submit(&'a [u8]),
    KeepAlive,
    Unbind,
}

/// What a carrier's PDU means. Replies are whole PDUs.
#[derive(Debug)]
pub(crate) enum Incoming {
    Bound,
    BindRefused {
        cause: String,
        blames_account: bool,
    },
    Answer(Answer),
    Report(Report, Replies),
    /// It shows that the carrier is alive, and needs at most this reply.
    Other {
        reply: Option<Vec<u8>>,
    },
    Unbind {
        reply: Vec<u8>,
    },
    Unbound,
    Unreadable {
        reply: Option<Vec<u8>>,
    },
}

/// The two possible replies to a report.
#[derive(Debug)]
pub(crate) struct Replies {
    pub(crate) stored: Vec<u8>,
    pub(crate) later: Vec<u8>,
}

/// A PDU of the given header words and body, behind its length.
pub(crate) fn frame(words: &[u32], body: &[u8]) -> Vec<u8> {
    let length = u32::try_from(4 + 4 * words.len() + body.len()).unwrap_or(u32::MAX);
    let header = [length].into_iter().chain(words.iter().copied()).flat_map(u32::to_be_bytes);
    header.chain(body.iter().copied()).collect()
}

/// Reads fields in order; `None` where the bytes end early.
pub(crate) struct Reader<'a>(pub(crate) &'a [u8]);

impl<'a> Reader<'a> {
    pub(crate) fn take(&mut self, length: usize) -> Option<&'a [u8]> {
        self.0.split_off(..length)
    }

    pub(crate) fn array<const N: usize>(&mut self) -> Option<[u8; N]> {
        self.take(N)?.try_into().ok()
    }

    pub(crate) fn u8(&mut self) -> Option<u8> {
        self.array().map(u8::from_be_bytes)
    }

    pub(crate) fn u16(&mut self) -> Option<u16> {
        self.array().map(u16::from_be_bytes)
    }

    pub(crate) fn u32(&mut self) -> Option<u32> {
        self.array().map(u32::from_be_bytes)
    }

    /// Bytes behind their length in one byte.
    pub(crate) fn counted(&mut self) -> Option<&'a [u8]> {
        let length = self.u8()?;
        self.take(length.into())
    }

    /// A text that ends with a zero byte.
    pub(crate) fn c_string(&mut self) -> Option<String> {
        self.padded(self.0.iter().position(|&byte| byte == 0)? + 1)
    }

    /// A text that is padded with zero bytes.
    pub(crate) fn padded(&mut self, length: usize) -> Option<String> {
        self.take(length).map(until_zero)
    }
}

/// The text before the first zero byte, or all of it.
pub(crate) fn until_zero(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes.split(|&byte| byte == 0).next().unwrap_or_default()).into_owned()
}

/// Reads the state of a receipt. Operators invent codes such as `MK:0012`, all for failures.
pub(crate) fn receipt_state(state: &str) -> ReceiptState {
    match state.trim().to_ascii_uppercase().as_str() {
        "DELIVRD" | "DELIVERED" => ReceiptState::Delivered,
        "ENROUTE" | "ACCEPTD" | "ACCEPTED" | "BUFFRED" | "BUFFERED" | "SCHEDULED" => {
            ReceiptState::Pending
        }
        _ => ReceiptState::Failed,
    }
}

/// Which statuses of a refused submission mean what. All others blame the carrier.
pub(crate) struct Statuses {
    number: Vec<u32>,
    retry: Vec<u32>,
}

impl Statuses {
    /// The protocol's own lists, with those of the configuration.
    pub(crate) fn new(
        config: &CarrierConfig,
        number: &[u32],
        retry: &[u32],
    ) -> Result<Self, ConfigError> {
        let read = |key, codes: &[String]| {
            let codes = codes.iter().map(|code| parse_status(code)).collect::<Option<Vec<_>>>();
            codes.ok_or_else(|| config.error(key, "must hold numbers such as 88 or 0x58"))
        };
        let more_number = read("number_errors", &config.number_errors)?;
        let more_retry = read("retry_errors", &config.retry_errors)?;
        let retry = retry.iter().copied().filter(|status| !more_number.contains(status));
        let retry = retry.chain(more_retry).collect();
        Ok(Self { number: [number, &more_number].concat(), retry })
    }

    pub(crate) fn refusal(&self, status: u32, cause: String) -> Answer {
        if self.retry.contains(&status) {
            return Answer::Throttled { cause };
        }
        let fault = if self.number.contains(&status) { Fault::Number } else { Fault::Carrier };
        Answer::Refused { fault, cause }
    }
}

fn parse_status(code: &str) -> Option<u32> {
    let code = code.trim().to_ascii_lowercase();
    match code.strip_prefix("0x") {
        Some(hex) => u32::from_str_radix(hex, 16).ok(),
        None => code.parse().ok(),
    }
}
