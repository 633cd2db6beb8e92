//! Usage as JSON and as CSV.

use proto::id::ApplicationName;
use schemars::JsonSchema;
use serde::Serialize;
use state_machine::{
    dates::{rfc3339, start_of_day},
    usage_table::{Amounts, Meter, Period},
};

/// A spreadsheet takes these for a date, also abbreviated, if a number follows.
const MONTHS: &str =
    "january february march april may june july august september october november december";

/// The answer of `GET /v1/usage`.
#[derive(Serialize, JsonSchema)]
pub(crate) struct UsageReport {
    /// One for each application and period, ordered by both.
    pub(crate) rows: Vec<UsageRow>,
}

/// Declares each column once: its field, its name, its meter, and how many of the meter's units
/// make one of its own.
macro_rules! columns {
    ($($field:ident $name:literal $meter:ident / $unit:literal $doc:literal;)*) => {
        /// What one application has used in one period.
        #[derive(Serialize, JsonSchema)]
        pub(crate) struct UsageRow {
            /// A day like `2027-01-31` or a month like `2027-01`, in UTC.
            period: String,
            /// Empty for all that belongs to no application.
            application: String,
            $(#[doc = $doc] #[serde(rename = $name)] $field: u64,)*
        }

        impl UsageRow {
            const COLUMNS: &[&str] = &["period", "application", $($name),*];

            pub(crate) fn new(
                owner: Option<&ApplicationName>,
                period: Period,
                amounts: &Amounts,
            ) -> Self {
                Self {
                    period: text_of(period),
                    application: owner.map(ToString::to_string).unwrap_or_default(),
                    $($field: amounts.get(Meter::$meter).div_euclid($unit),)*
                }
            }

            fn cells(&self) -> Vec<String> {
                vec![self.period.clone(), as_text(&self.application), $(self.$field.to_string()),*]
            }
        }
    };
}

columns! {
    participant_seconds "participantSeconds" ParticipantMs / 1000
        "The time that participants of any kind were connected.";
    agent_seconds "agentSeconds" AgentMs / 1000
        "The part of that time that agents have.";
    ingress_seconds "ingressSeconds" IngressMs / 1000
        "The part of that time that ingresses have.";
    telephone_seconds "telephoneSeconds" TelephoneMs / 1000
        "The part of that time that telephones have.";
    call_bytes "callBytes" CallBytes / 1
        "The media that was forwarded to participants.";
    viewer_bytes "viewerBytes" ViewerBytes / 1
        "What was sent to the viewers of streams, by edges too.";
    viewer_peak_bps "viewerPeakBps" ViewerPeakBps / 1
        "The mean rate of that in the busiest minute, in bits a second.";
    mixing_seconds "mixingSeconds" MixingMs / 1000
        "The time that egresses and mixes have encoded.";
    passthrough_seconds "passthroughSeconds" PassthroughMs / 1000
        "The time of egresses that pass media on unchanged.";
    rendition_seconds "renditionSeconds" RenditionMs / 1000
        "The time of each rendition of a stream.";
    transcoding_seconds "transcodingSeconds" TranscodingMs / 1000
        "The duration of the files that the library has transcoded.";
    played_bytes "playedBytes" PlayedBytes / 1
        "What was played from the library.";
    stored_bytes "storedBytes" StoredBytes / 1
        "Assets, recordings and chat's files at the period's end.";
    messages "messages" Messages / 1
        "The chat messages that users have sent.";
    active_users "activeUsers" ActiveUsers / 1
        "The different users who have used chat.";
    sms_parts "smsParts" SmsParts / 1
        "The parts of SMS that carriers have accepted.";
}

impl UsageReport {
    /// By RFC 4180. No cell can have a comma or a quote.
    pub(crate) fn to_csv(&self) -> String {
        let rows = self.rows.iter().map(|row| row.cells().join(","));
        [UsageRow::COLUMNS.join(",")].into_iter().chain(rows).map(|line| line + "\r\n").collect()
    }
}

fn text_of(period: Period) -> String {
    match period {
        Period::Day(day) => rfc3339(start_of_day(day)).chars().take_while(|c| *c != 'T').collect(),
        Period::Month(month) => format!("{}-{:02}", 1970 + month / 12, month % 12 + 1),
    }
}

/// A name that a spreadsheet keeps as text. It begins with a letter, so it is no formula, but
/// `march1` would become a date.
fn as_text(name: &str) -> String {
    let word = name.trim_end_matches(|c: char| c.is_ascii_digit() || c == '-');
    let is_month = word.len() >= 3 && MONTHS.split(' ').any(|month| month.starts_with(word));
    let is_value = (is_month && word != name) || matches!(name, "true" | "false");
    if is_value { format!("'{name}") } else { name.to_owned() }
}
