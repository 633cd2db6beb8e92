//! What a user wishes of push, on all devices.

use alloc::{format, string::String, vec, vec::Vec};

use proto::{
    error::{ErrorCode, NodeError},
    im::{AccountState, UserId},
    store::View,
};
use serde::{Deserialize, Serialize};
use state_machine::{Table, Transaction};

use super::{Push, PushEvent, id_key, key_after};
use crate::ChatRows;

/// Most periods of a user's quiet hours.
pub const PERIODS_MAX: usize = 7;
/// The longest name of a time zone.
const TIME_ZONE_BYTES_MAX: usize = 64;
const MINUTES_PER_DAY: u16 = 24 * 60;

/// By user. Default settings have no row.
const SETTINGS: Table<(UserId, Settings)> = Table::of::<Push>(3);

/// A user's settings.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settings {
    /// Whether the user gets pushes at all.
    pub enabled: bool,
    /// How much they reveal, unless the cluster allows less.
    pub preview: Preview,
    /// When the user is not disturbed.
    pub quiet_hours: QuietHours,
    /// Mentions by name and replies sound in muted conversations.
    pub mentions_when_muted: bool,
    /// They sound in quiet hours.
    pub mentions_when_quiet: bool,
    /// Calls of friends ring in quiet hours.
    pub calls_when_quiet: bool,
    /// An SMS tells of messages that stay unread.
    pub sms_last_resort: bool,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            enabled: true,
            preview: Preview::All,
            quiet_hours: QuietHours::default(),
            mentions_when_muted: true,
            mentions_when_quiet: false,
            calls_when_quiet: false,
            sms_last_resort: false,
        }
    }
}

/// How much of a message passes through push services.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Preview {
    /// Sender and text.
    All,
    /// The sender.
    Sender,
    /// Only that something came.
    Nothing,
}

/// Weekly periods in civil time. Rules never interpret them: programs differ in their zone tables.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct QuietHours {
    /// An IANA name.
    pub time_zone: String,
    /// At most [`PERIODS_MAX`].
    pub periods: Vec<QuietPeriod>,
}

/// A period of quiet hours.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct QuietPeriod {
    /// The days on which it begins; bit 0 is Monday.
    pub days: u8,
    /// In minutes after midnight.
    pub start: u16,
    /// Likewise. If it is not after the start, it is on the next day.
    pub end: u16,
}

/// New values for fields of [`Settings`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SettingsChange {
    pub enabled: Option<bool>,
    pub preview: Option<Preview>,
    pub quiet_hours: Option<QuietHours>,
    pub mentions_when_muted: Option<bool>,
    pub mentions_when_quiet: Option<bool>,
    pub calls_when_quiet: Option<bool>,
    pub sms_last_resort: Option<bool>,
}

/// A user's settings.
#[must_use]
pub fn settings(rows: &dyn View, user: &UserId) -> Settings {
    SETTINGS.get(rows, &id_key(&[user.as_str()])).map(|(_, settings)| settings).unwrap_or_default()
}

/// A page of the users whose settings are not the default.
#[must_use]
pub fn all_settings(
    rows: &dyn View,
    after: Option<&UserId>,
    limit: usize,
) -> Vec<(UserId, Settings)> {
    SETTINGS.page(rows, &[], &key_after(after.map(|user| id_key(&[user.as_str()]))), limit)
}

pub(super) fn change(
    tx: &mut Transaction<'_>,
    user: UserId,
    change: SettingsChange,
) -> Result<(), NodeError> {
    if ChatRows(tx).account(&user).is_none_or(|account| account.state == AccountState::Deleted) {
        return Err(ErrorCode::AccountNotFound.into());
    }
    change.quiet_hours.iter().try_for_each(check)?;
    let old = settings(tx, &user);
    let new = Settings {
        enabled: change.enabled.unwrap_or(old.enabled),
        preview: change.preview.unwrap_or(old.preview),
        quiet_hours: change.quiet_hours.unwrap_or(old.quiet_hours),
        mentions_when_muted: change.mentions_when_muted.unwrap_or(old.mentions_when_muted),
        mentions_when_quiet: change.mentions_when_quiet.unwrap_or(old.mentions_when_quiet),
        calls_when_quiet: change.calls_when_quiet.unwrap_or(old.calls_when_quiet),
        sms_last_resort: change.sms_last_resort.unwrap_or(old.sms_last_resort),
    };
    if new == Settings::default() {
        remove(tx, &user);
    } else {
        SETTINGS.put(tx, &id_key(&[user.as_str()]), &(user.clone(), new));
    }
    tx.emit::<Push>(vec![PushEvent::SettingsChanged(user)]);
    Ok(())
}

pub(super) fn remove(tx: &mut Transaction<'_>, user: &UserId) {
    SETTINGS.remove(tx, &id_key(&[user.as_str()]));
}

fn check(hours: &QuietHours) -> Result<(), NodeError> {
    if hours.periods.len() > PERIODS_MAX {
        let message = format!("quietHours.periods has more than {PERIODS_MAX} entries");
        return Err(NodeError::new(ErrorCode::TooMany, message));
    }
    let is_valid = |period: &QuietPeriod| period.start.max(period.end) < MINUTES_PER_DAY;
    if hours.time_zone.len() > TIME_ZONE_BYTES_MAX || !hours.periods.iter().all(is_valid) {
        return Err(NodeError::new(ErrorCode::MalformedRequest, "quietHours is out of range"));
    }
    Ok(())
}
