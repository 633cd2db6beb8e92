//! Signatures and templates, and their review.

use alloc::{collections::BTreeMap, format, string::String, vec::Vec};

use proto::{
    error::{ErrorCode, NodeError},
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{Table, Transaction};

use super::{
    Category, Kind, Message,
    rows::{Number, table},
};

/// Most entries of one catalog.
pub const ENTRIES_MAX: usize = 1_000;

/// By catalog and id.
const ENTRIES: Table<Entry> = table(Number::Catalogs);

/// The two lists of texts that need approval.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Catalog {
    /// The senders' names that stand in front of texts.
    Signatures,
    /// Texts with variables.
    Templates,
}

impl Catalog {
    /// The error for an entry that does not exist.
    #[must_use]
    pub fn not_found(self, id: &str) -> NodeError {
        NodeError::new(ErrorCode::NotFound, format!("there is no {} {id:?}", self.noun()))
    }

    const fn noun(self) -> &'static str {
        match self {
            Self::Signatures => "signature",
            Self::Templates => "template",
        }
    }

    fn key(self, id: &str) -> Vec<u8> {
        [&[self as u8], id.as_bytes()].concat()
    }
}

/// A signature or a template.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// Chosen by the back end.
    pub id: String,
    /// What it says.
    pub spec: Spec,
    pub review: Review,
    /// When either last changed.
    pub updated_at: LogTime,
}

/// What a signature or a template says.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Spec {
    pub text: String,
    /// What it is used as.
    pub usage: Usage,
    /// The ids that carriers gave a template, by carrier.
    pub carrier_ids: BTreeMap<String, String>,
}

/// What a text of the catalogs is used as. The first two variants have the bytes of an
/// `Option<Kind>`, which released commands and rows hold in its place.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Usage {
    /// A signature.
    Signature,
    /// The template of an SMS.
    Sms(Kind),
    /// The template of a call.
    Voice {
        kind: Kind,
        /// The BCP 47 tag of the language that it is spoken in.
        language: String,
    },
}

impl Usage {
    /// The category of a template's messages; a signature has none.
    #[must_use]
    pub const fn category(&self) -> Option<Category> {
        match self {
            Self::Signature => None,
            Self::Sms(kind) => Some(Category::sms(*kind)),
            Self::Voice { kind, .. } => Some(Category::voice(*kind)),
        }
    }

    /// The language that it is spoken in; empty if it is not spoken.
    #[must_use]
    pub fn language(&self) -> &str {
        match self {
            Self::Voice { language, .. } => language,
            Self::Signature | Self::Sms(_) => "",
        }
    }
}

/// Where a review stands.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Review {
    /// It has not been asked for.
    Draft,
    /// It has.
    Waiting,
    /// The text may be sent.
    Approved,
    /// It may not, for this reason.
    Refused(String),
}

/// A change of an entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Edit {
    /// Creates or replaces it. A verdict stays if text and usage do.
    Put {
        /// What it says.
        spec: Spec,
        /// Whether it is kept from review.
        is_draft: bool,
    },
    /// Sets its review.
    Review(Review),
    /// Removes it.
    Remove,
}

/// An entry.
#[must_use]
pub fn get(rows: &dyn View, catalog: Catalog, id: &str) -> Option<Entry> {
    ENTRIES.get(rows, &catalog.key(id))
}

/// All entries, by id.
#[must_use]
pub fn list(rows: &dyn View, catalog: Catalog) -> Vec<Entry> {
    ENTRIES.list(rows, &catalog.key(""), ENTRIES_MAX)
}

/// An entry that may be sent.
///
/// # Errors
/// It is unknown or not approved.
pub fn approved(rows: &dyn View, catalog: Catalog, id: &str) -> Result<Entry, NodeError> {
    let problem = match get(rows, catalog, id) {
        Some(entry @ Entry { review: Review::Approved, .. }) => return Ok(entry),
        Some(Entry { review: Review::Refused(reason), .. }) => format!("was refused: {reason}"),
        Some(Entry { review: Review::Draft, .. }) => "is a draft".into(),
        Some(Entry { review: Review::Waiting, .. }) => "awaits its review".into(),
        None => "does not exist".into(),
    };
    let code = match catalog {
        Catalog::Signatures => ErrorCode::SmsSignatureUnapproved,
        Catalog::Templates => ErrorCode::SmsTemplateUnapproved,
    };
    Err(NodeError::new(code, format!("the {} {id:?} {problem}", catalog.noun())))
}

/// Whether the template or the signature of a queued message has been refused since.
pub(super) fn is_refused(rows: &dyn View, message: &Message) -> bool {
    let used = [(Catalog::Templates, &message.template), (Catalog::Signatures, &message.signature)];
    let mut entries = used.into_iter().filter_map(|(catalog, id)| get(rows, catalog, id));
    entries.any(|entry| matches!(entry.review, Review::Refused(_)))
}

pub(super) fn edit(
    tx: &mut Transaction<'_>,
    catalog: Catalog,
    id: &str,
    edit: Edit,
) -> Result<(), NodeError> {
    let (spec, review) = match (edit, get(tx, catalog, id)) {
        (Edit::Put { .. }, None) if list(tx, catalog).len() >= ENTRIES_MAX => {
            let message = format!("there are {ENTRIES_MAX} {}s already", catalog.noun());
            return Err(NodeError::new(ErrorCode::TooMany, message));
        }
        (Edit::Put { spec, is_draft }, old) => {
            let is_same = |old: &Entry| old.spec.text == spec.text && old.spec.usage == spec.usage;
            let review = match old.filter(is_same).map(|old| old.review) {
                Some(verdict @ (Review::Approved | Review::Refused(_))) => verdict,
                _ if is_draft => Review::Draft,
                _ => Review::Waiting,
            };
            (spec, review)
        }
        (Edit::Review(review), Some(old)) => (old.spec, review),
        (Edit::Remove, Some(_)) => {
            ENTRIES.remove(tx, &catalog.key(id));
            return Ok(());
        }
        (Edit::Review(_) | Edit::Remove, None) => return Err(catalog.not_found(id)),
    };
    ENTRIES.put(tx, &catalog.key(id), &Entry { id: id.into(), spec, review, updated_at: tx.at });
    Ok(())
}
