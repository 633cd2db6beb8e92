//! Applications, and their limits. An application owns the names that begin with its own and `--`:
//! the room `shop--lobby`, the stream `shop--show`, the user `shop--ada`.

use alloc::{format, string::String};

use serde::{Deserialize, Serialize};

use crate::{
    error::{ErrorCode, NodeError},
    id::{ApplicationName, RoomName},
};

/// Longest name of an application. With it, a generated id of a group is still an id.
pub const NAME_BYTES_MAX: usize = 24;
/// Stands between an application's name and the rest of a name. Every kind of id may have it.
const SEPARATOR: &str = "--";
/// What the server puts before a name without changing its owner: for a stream's chat, for the
/// stream of a recording, and for the room of a mix.
const MARKS: [&str; 3] = [RoomName::STREAM_PREFIX, "stoa.rec.", "stoa-mix-"];
/// The names of recordings by which time shift finds them.
pub const USUAL_FILE_NAMES: &str = "{streamId}_{startTime}_{endTime}";

/// The application that owns a name, provided that the cluster has one that is called so.
#[must_use]
pub fn claimant(name: &str) -> Option<&str> {
    let unmarked = MARKS.iter().find_map(|mark| name.strip_prefix(mark)).unwrap_or(name);
    let (application, rest) = unmarked.split_once(SEPARATOR)?;
    (!rest.is_empty()).then_some(application)
}

/// A name that the server has made, without the prefix that it may have inherited.
#[must_use]
pub fn without_prefix(name: &str) -> &str {
    name.split_once(SEPARATOR).map_or(name, |(_, rest)| rest)
}

impl ApplicationName {
    /// Whether an application can be called so. Names that begin with `stoa-` are the server's.
    #[must_use]
    pub fn is_valid(&self) -> bool {
        let is_allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit();
        let name = self.as_str();
        name.len() <= NAME_BYTES_MAX
            && name.starts_with(|first: char| first.is_ascii_lowercase())
            && name.split('-').all(|word| !word.is_empty() && word.bytes().all(is_allowed))
            && !name.starts_with("stoa-")
    }

    /// Whether it owns a room, stream, user, group or file of this name.
    #[must_use]
    pub fn owns(&self, name: &str) -> bool {
        claimant(name) == Some(self.as_str())
    }

    /// What the names that it chooses begin with.
    #[must_use]
    pub fn prefix(&self) -> String {
        format!("{self}{SEPARATOR}")
    }

    /// All that its names can begin with.
    pub fn prefixes(&self) -> impl Iterator<Item = String> {
        [""].into_iter().chain(MARKS).map(move |mark| format!("{mark}{self}{SEPARATOR}"))
    }

    /// A name with its prefix, unless it has that already.
    #[must_use]
    pub fn prefixed(&self, name: &str) -> String {
        if self.owns(name) { name.into() } else { self.prefix() + name }
    }

    /// A pattern for the names of recordings that gives only names of its own, for one of its
    /// streams.
    #[must_use]
    pub fn file_names(&self, pattern: &str) -> String {
        match pattern {
            "" => USUAL_FILE_NAMES.into(),
            _ if pattern.starts_with("{streamId}") => pattern.into(),
            _ => self.prefixed(pattern),
        }
    }

    /// The name of its media library. Other libraries are named after their API key.
    #[must_use]
    pub fn library(&self) -> String {
        self.prefixed("stoa:library")
    }

    /// The application whose media library has this name.
    #[must_use]
    pub fn of_library(library: &str) -> Option<Self> {
        claimant(library).map(Self::from).filter(|owner| owner.library() == library)
    }
}

/// Whether an application is served. The encoding is stored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum ApplicationState {
    /// It is.
    #[default]
    Active,
    /// Nothing of it works, until an operator resumes it. Its data stays.
    Suspended,
    /// Nothing of it works any more, and a job removes its data.
    Deleting,
    /// Its data is gone. Its prefix stays taken.
    Deleted,
}

impl ApplicationState {
    /// Its name in the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Active => "active",
            Self::Suspended => "suspended",
            Self::Deleting => "deleting",
            Self::Deleted => "deleted",
        }
    }

    /// Whether there is no way back.
    #[must_use]
    pub const fn is_final(self) -> bool {
        matches!(self, Self::Deleting | Self::Deleted)
    }
}

/// What an application may be limited in. The encoding is stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Limit {
    /// Participants at once.
    Participants,
    /// Pushed and pulled streams at once.
    Streams,
    /// Egresses and mixes at once.
    Egresses,
    /// The bytes of assets, recordings and chat's files.
    StoredBytes,
    /// Participants' minutes in a month.
    ParticipantMinutes,
    /// Those of telephones.
    TelephoneMinutes,
    /// Minutes of mixing in a month.
    MixingMinutes,
    /// Minutes that the library transcodes in a month.
    TranscodingMinutes,
    /// Bytes to the viewers of streams in a month.
    ViewerBytes,
    /// Chat messages in a month.
    Messages,
    /// Bytes played from the library in a month.
    PlayedBytes,
}

impl Limit {
    /// Every limit.
    pub const ALL: [Self; 11] = [
        Self::Participants,
        Self::Streams,
        Self::Egresses,
        Self::StoredBytes,
        Self::ParticipantMinutes,
        Self::TelephoneMinutes,
        Self::MixingMinutes,
        Self::TranscodingMinutes,
        Self::ViewerBytes,
        Self::Messages,
        Self::PlayedBytes,
    ];

    /// Its key in the configuration.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Participants => "participants",
            Self::Streams => "streams",
            Self::Egresses => "egresses",
            Self::StoredBytes => "stored_bytes",
            Self::ParticipantMinutes => "participant_minutes_a_month",
            Self::TelephoneMinutes => "telephone_minutes_a_month",
            Self::MixingMinutes => "mixing_minutes_a_month",
            Self::TranscodingMinutes => "transcoding_minutes_a_month",
            Self::ViewerBytes => "viewer_bytes_a_month",
            Self::Messages => "messages_a_month",
            Self::PlayedBytes => "played_bytes_a_month",
        }
    }

    /// Whether its count begins again with each month.
    #[must_use]
    pub const fn is_monthly(self) -> bool {
        !matches!(self, Self::Participants | Self::Streams | Self::Egresses | Self::StoredBytes)
    }
}

/// The refusal of something new, because its application has reached a limit.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
#[error("the application {application} has reached its limit {} = {maximum}", limit.name())]
pub struct LimitReached {
    /// Whose limit it is.
    pub application: ApplicationName,
    /// Which one.
    pub limit: Limit,
    /// Its value.
    pub maximum: u64,
}

impl LimitReached {
    /// Reads it back from its text, which is all that a [`NodeError`] keeps of it.
    #[must_use]
    pub fn from_message(message: &str) -> Option<Self> {
        let (_, rest) = message.split_once("the application ")?;
        let (application, rest) = rest.split_once(" has reached its limit ")?;
        let (name, maximum) = rest.split_once(" = ")?;
        let limit = Limit::ALL.into_iter().find(|limit| limit.name() == name)?;
        Some(Self { application: application.into(), limit, maximum: maximum.parse().ok()? })
    }
}

/// Why an application may not begin something.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
pub enum ApplicationRefusal {
    /// It has reached a limit.
    #[error(transparent)]
    Limit(#[from] LimitReached),
    /// It is suspended or deleted.
    #[error("the application {0} is suspended or deleted")]
    ShutOut(ApplicationName),
}

impl ApplicationRefusal {
    /// Its stable code.
    #[must_use]
    pub const fn code(&self) -> ErrorCode {
        match self {
            Self::Limit(_) => ErrorCode::ApplicationLimitReached,
            Self::ShutOut(_) => ErrorCode::ApplicationSuspended,
        }
    }
}

impl From<ApplicationRefusal> for NodeError {
    fn from(refusal: ApplicationRefusal) -> Self {
        Self::new(refusal.code(), refusal)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::egress::model::OFF_AIR_PREFIX;

    #[test]
    fn a_name_has_one_claimant_at_most() {
        let off_air = format!("{OFF_AIR_PREFIX}shop--1f");
        for name in ["shop--a", "shop---a", "shop--blog--a", "stoa.stream.shop--a", &off_air] {
            assert_eq!(claimant(name), Some("shop"), "{name}");
        }
        for name in ["shop", "shop--", "shop-a", "Shop--a", "shop-2--a", "a.shop--a", "--shop--a"] {
            assert!(!ApplicationName::from("shop").owns(name), "{name}");
        }
    }

    #[test]
    fn a_reached_limit_is_read_back_from_its_error() {
        for limit in Limit::ALL {
            let reached = LimitReached { application: "shop-2".into(), limit, maximum: 7 };
            let error = NodeError::from(ApplicationRefusal::from(reached.clone()));
            assert_eq!(LimitReached::from_message(&error.message), Some(reached));
        }
    }

    #[test]
    fn no_valid_name_makes_a_prefix_ambiguous() {
        for name in ["shop", "shop-staging", "a1", "stoa"] {
            assert!(ApplicationName::from(name).is_valid(), "{name}");
        }
        for name in ["", "shop-", "a--b", "Shop", "1a", "a.b", "stoa-mix-a", &"a".repeat(25)] {
            assert!(!ApplicationName::from(name).is_valid(), "{name}");
        }
    }
}
