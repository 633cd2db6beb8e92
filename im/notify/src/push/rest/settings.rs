//! A user's settings, and quiet hours as people write them.

use axum::extract::State;
use cluster_http::{
    Error,
    endpoint::{ApiRequest, JsonChange as _},
};
use im_core::wire::pb;
use im_server::rest::ChatCaller;
use jiff::tz::TimeZone;
use platform_http::protojson::{ProtoJson, normalise};
use serde_json::{Map, Value};
use state_chat::push::{
    self, Preview, Push, PushCommand, QuietHours, QuietPeriod, Settings, SettingsChange,
};

use super::read;
use crate::push::service::Service;

const DAYS: [&str; 7] =
    ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];
const EVERY_DAY: u8 = 0b111_1111;

pub(super) async fn get(
    State(service): State<Service>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::PushSettings>, Error> {
    let user = request.caller.acting_user()?;
    Ok(ProtoJson(to_wire(read(&service, move |rows| push::settings(rows, &user)).await?)))
}

pub(super) async fn change(
    State(service): State<Service>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::PushSettings>>,
) -> Result<ProtoJson<pb::PushSettings>, Error> {
    let user = request.caller.acting_user()?;
    let mut wire: pb::PushSettings = request.body()?;
    if wire.quiet_hours.is_some() {
        let owner = user.clone();
        let present = to_wire(read(&service, move |rows| push::settings(rows, &owner)).await?);
        let present = present.quiet_hours.unwrap_or_default();
        let changed = quiet_hours_over(&present, request.fields.clone())?;
        wire.quiet_hours = Some(changed.unwrap_or_default());
    }

    let change = from_wire(&wire)?;
    if change == SettingsChange::default() {
        return Err(Error::Malformed(
            "the body has none of enabled, preview, quietHours, mentionsWhenMuted, \
             mentionsWhenQuiet, callsWhenQuiet, smsLastResort",
        ));
    }
    service.context.submit::<Push>(&PushCommand::ChangeSettings(user.clone(), change)).await?;
    Ok(ProtoJson(to_wire(service.context.log.read(move |rows| push::settings(rows, &user)).await?)))
}

/// The quiet hours of a body, as a change of `present`. `None` if they are absent or empty.
fn quiet_hours_over(
    present: &pb::PushQuietHours,
    mut fields: Map<String, Value>,
) -> Result<Option<pb::PushQuietHours>, Error> {
    normalise::rename(<pb::PushSettings as pb::Json>::shape(), &mut fields);
    match fields.remove("quietHours") {
        Some(Value::Object(given)) if !given.is_empty() => {
            ProtoJson::<pb::PushQuietHours>::read_over(present, &given).map(Some)
        }
        _ => Ok(None),
    }
}

fn from_wire(wire: &pb::PushSettings) -> Result<SettingsChange, Error> {
    let preview = match wire.preview() {
        pb::PushPreview::Unspecified | pb::PushPreview::All => Preview::All,
        pb::PushPreview::Sender => Preview::Sender,
        pb::PushPreview::Nothing => Preview::Nothing,
    };
    Ok(SettingsChange {
        enabled: wire.enabled,
        preview: wire.preview.map(|_| preview),
        quiet_hours: wire.quiet_hours.as_ref().map(quiet_hours).transpose()?,
        mentions_when_muted: wire.mentions_when_muted,
        mentions_when_quiet: wire.mentions_when_quiet,
        calls_when_quiet: wire.calls_when_quiet,
        sms_last_resort: wire.sms_last_resort,
    })
}

fn quiet_hours(wire: &pb::PushQuietHours) -> Result<QuietHours, Error> {
    let name = wire.time_zone.trim().replace(' ', "_");
    if name.is_empty() && wire.periods.is_empty() {
        return Ok(QuietHours::default());
    }
    let time_zone = TimeZone::get(&name).ok().and_then(|zone| Some(zone.iana_name()?.to_owned()));
    let time_zone = time_zone.ok_or_else(|| {
        Error::field("quietHours.timeZone", "an IANA name such as Europe/Berlin is expected")
    })?;
    let periods = wire.periods.iter().enumerate().map(|(index, one)| period(index, one));
    Ok(QuietHours { time_zone, periods: periods.collect::<Result<_, _>>()? })
}

fn period(index: usize, wire: &pb::PushQuietPeriod) -> Result<QuietPeriod, Error> {
    let invalid =
        |field, cause| Error::field(&format!("quietHours.periods[{index}].{field}"), cause);
    let time = |field, text| {
        minutes(text).ok_or_else(|| invalid(field, "a time from 00:00 to 24:00 is expected"))
    };
    let days = wire.days.iter().try_fold(0, |days, name| Some(days | day(name)?));
    let days =
        days.ok_or_else(|| invalid("days", "mon, tue, wed, thu, fri, sat or sun is expected"))?;
    let days = if days == 0 { EVERY_DAY } else { days };
    Ok(QuietPeriod { days, start: time("start", &wire.start)?, end: time("end", &wire.end)? })
}

/// The bit of a day's English name, of which three letters are enough.
fn day(name: &str) -> Option<u8> {
    let name = name.trim().to_ascii_lowercase();
    DAYS.iter().position(|day| name.len() >= 3 && day.starts_with(&name)).map(|index| 1 << index)
}

/// The minutes after midnight of `7:30`, `07:30` or `07:30:00`. `24:00` is midnight.
fn minutes(text: &str) -> Option<u16> {
    let (hours, minutes) = text.trim().split_once(':')?;
    let minutes = minutes.strip_suffix(":00").unwrap_or(minutes);
    let minutes =
        minutes.parse::<u16>().ok().filter(|number| minutes.len() == 2 && *number < 60)?;
    let total = u16::from(hours.parse::<u8>().ok()?) * 60 + minutes;
    (total <= 24 * 60).then_some(total % (24 * 60))
}

pub(super) fn to_wire(settings: Settings) -> pb::PushSettings {
    let preview = match settings.preview {
        Preview::All => pb::PushPreview::All,
        Preview::Sender => pb::PushPreview::Sender,
        Preview::Nothing => pb::PushPreview::Nothing,
    };
    let QuietHours { time_zone, periods } = settings.quiet_hours;
    let periods = periods.iter().map(period_to_wire).collect();
    pb::PushSettings {
        enabled: Some(settings.enabled),
        preview: Some(preview.into()),
        quiet_hours: Some(pb::PushQuietHours { time_zone, periods }),
        mentions_when_muted: Some(settings.mentions_when_muted),
        mentions_when_quiet: Some(settings.mentions_when_quiet),
        calls_when_quiet: Some(settings.calls_when_quiet),
        sms_last_resort: Some(settings.sms_last_resort),
    }
}

fn period_to_wire(period: &QuietPeriod) -> pb::PushQuietPeriod {
    let time = |minutes: u16| format!("{:02}:{:02}", minutes / 60, minutes % 60);
    let days = DAYS.iter().enumerate().filter(|(index, _)| period.days & (1 << index) != 0);
    let days = days.map(|(_, name)| name.chars().take(3).collect()).collect();
    pb::PushQuietPeriod { days, start: time(period.start), end: time(period.end) }
}
