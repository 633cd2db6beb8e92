//! What goes to a carrier and what comes back. `Debug` shows neither numbers nor texts.

use std::{fmt, time::Duration};

/// Longest id, state or error code that is taken from a carrier, in bytes.
pub(crate) const FIELD_MAX: usize = 64;

/// One text for one number.
#[derive(Clone, PartialEq, Eq)]
pub struct Submission {
    /// The caller's id of the message: letters, digits, `-`, `_` and `.`. HTTP carriers return it
    /// as [`Receipt::reference`].
    pub id: String,
    /// The recipient in E.164, with the plus.
    pub to: String,
    /// The sender; empty for the one of the configuration.
    pub from: String,
    /// The whole text, with its signature.
    pub text: String,
    /// The BCP 47 tag of the language that a call speaks; empty for an SMS.
    pub language: String,
    /// The carrier's own id of the template, for `{template}` of HTTP carriers.
    pub template: String,
    /// The signature alone, for `{signature}`.
    pub signature: String,
    /// The template's parameters, for `{param.1}` and so on.
    pub parameters: Vec<String>,
    /// How long it may wait for the bind, the rate and throttling before it is
    /// [`Outcome::NotSent`].
    pub patience: Duration,
}

impl Submission {
    /// A text from the configured sender that waits for at most 10 s.
    #[must_use]
    pub fn new(id: &str, to: &str, text: &str) -> Self {
        Self {
            id: id.to_owned(),
            to: to.to_owned(),
            from: String::new(),
            text: text.to_owned(),
            language: String::new(),
            template: String::new(),
            signature: String::new(),
            parameters: Vec::new(),
            patience: Duration::from_secs(10),
        }
    }

    /// The recipient without the plus.
    pub(crate) fn digits(&self) -> &str {
        self.to.trim_start_matches('+')
    }

    pub(crate) fn sender_or<'a>(&'a self, configured: &'a str) -> &'a str {
        if self.from.is_empty() { configured } else { &self.from }
    }
}

/// What became of a submission. Causes are short, for operators, and hold no number or text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The carrier took every part.
    Accepted {
        /// The ids that receipts will name, in the carrier's notation: one for each part by SMPP
        /// and CMPP, one in all by HTTP or `message_payload`. [`Submission::id`] if an HTTP
        /// carrier gives none.
        ids: Vec<String>,
    },
    /// The carrier said no.
    Refused {
        /// Whether another carrier may do better.
        fault: Fault,
        /// The carrier's status.
        cause: String,
    },
    /// The text cannot reach the phone, so it may be submitted again, here or elsewhere. Of a long
    /// text, parts other than the last may have left.
    NotSent {
        /// Link down, queue full, or out of patience.
        cause: String,
    },
    /// The last part left and no answer came. Its receipt may still come, under an id that the
    /// caller has not seen: [`Receipt::reference`] or [`Receipt::to`] identify it.
    Unknown {
        /// The ids of the parts before the last.
        ids: Vec<String>,
        /// Timeout or lost connection.
        cause: String,
    },
}

/// Whose fault a refusal is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// The number is invalid or barred; no carrier will take it.
    Number,
    /// The account, the sender, the route or the text; another carrier may take it.
    Carrier,
}

/// What a carrier tells of its own accord.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Report {
    /// A delivery receipt. It may come twice, and before [`Outcome::Accepted`].
    Receipt(Receipt),
    /// A text from a phone.
    Inbound(Inbound),
}

/// A delivery receipt for one part.
#[derive(Clone, PartialEq, Eq)]
pub struct Receipt {
    /// The id as the receipt writes it, at most 64 bytes. By SMPP its base and leading zeros may
    /// differ from those of [`Outcome::Accepted`].
    pub id: String,
    /// [`Submission::id`] if the carrier returns it, else empty.
    pub reference: String,
    /// The recipient, in E.164 if it can be told; empty if the receipt does not name it.
    pub to: String,
    /// What happened.
    pub state: ReceiptState,
    /// The carrier's state and error code, such as `UNDELIV 034`.
    pub cause: String,
}

/// What a receipt says.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReceiptState {
    /// On its way; another receipt follows.
    Pending,
    /// The phone has it.
    Delivered,
    /// The phone will not get it.
    Failed,
    /// The call was answered.
    Answered {
        /// How long it lasted, if the carrier says so.
        seconds: Option<u32>,
    },
    /// The call found the line busy.
    Busy,
    /// Nobody answered the call.
    NoAnswer,
}

/// A text from a phone. The parts of a long one are reported one by one.
#[derive(Clone, PartialEq, Eq)]
pub struct Inbound {
    /// The phone's number, in E.164 if it can be told.
    pub from: String,
    /// The number that it was sent to.
    pub to: String,
    pub text: String,
}

/// The state of a link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LinkStatus {
    /// Connecting or binding; submissions wait.
    Connecting,
    /// Bound; for HTTP, the last request reached the carrier or none was made.
    Up,
    /// The last attempt failed. SMPP and CMPP answer [`Outcome::NotSent`] at once until the next
    /// succeeds; HTTP tries every submission.
    Down { cause: String },
}

impl fmt::Debug for Submission {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Submission").field("id", &self.id).finish_non_exhaustive()
    }
}

impl fmt::Debug for Receipt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut receipt = f.debug_struct("Receipt");
        receipt.field("id", &self.id).field("cause", &self.cause).finish_non_exhaustive()
    }
}

impl fmt::Debug for Inbound {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Inbound").finish_non_exhaustive()
    }
}

/// A carrier's id or code: printable ASCII, cut to [`FIELD_MAX`].
pub(crate) fn field(text: &str) -> String {
    text.trim().chars().filter(|c| matches!(c, ' '..='~')).take(FIELD_MAX).collect()
}

/// A state with its error code, unless that is all zeros.
pub(crate) fn receipt_cause(state: &str, error: &str) -> String {
    let error = if error.bytes().all(|byte| byte == b'0') { "" } else { error };
    field(&format!("{state} {error}"))
}

/// An address in E.164 if it reads as an international number; otherwise as it is.
pub(crate) fn international(address: &str) -> String {
    let address = field(address);
    let digits = address.strip_prefix("00").unwrap_or(&address);
    let is_number = (7..=15).contains(&digits.len())
        && !digits.starts_with('0')
        && digits.bytes().all(|byte| byte.is_ascii_digit());
    if is_number { format!("+{digits}") } else { address }
}
