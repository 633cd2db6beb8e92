//! What counts against the limits of an application, and the events of coming near one.

use alloc::{string::ToString as _, vec::Vec};

use proto::{
    application::{Limit, LimitReached},
    egress::EgressSpec,
    grant::ParticipantKind,
    id::{ApplicationName, Identity, RoomName},
    time::LogTime,
};
use serde_json::json;

use crate::{
    State, Transaction,
    application_table::{self, announcement_period},
    dates::month_of,
    outbox,
    rooms::is_mix_room,
    usage::MINUTE_MS,
    usage_table::{self, Amounts, Meter, Period},
};

/// Whether a participant counts. A forwarded one counts in its own room, and the inputs of a mix
/// count as that mix.
#[must_use]
pub fn is_counted(room: &RoomName, kind: ParticipantKind) -> bool {
    kind == kind.original() && !(kind == ParticipantKind::Ingress && is_mix_room(room))
}

/// How much of a limit the amounts of a month use. `None`: the limit is on what runs at once.
#[must_use]
pub fn metered_use(limit: Limit, month: &Amounts) -> Option<u64> {
    let (meter, unit) = match limit {
        Limit::Participants | Limit::Streams | Limit::Egresses => return None,
        Limit::StoredBytes => (Meter::StoredBytes, 1),
        Limit::ParticipantMinutes => (Meter::ParticipantMs, MINUTE_MS),
        Limit::TelephoneMinutes => (Meter::TelephoneMs, MINUTE_MS),
        Limit::MixingMinutes => (Meter::MixingMs, MINUTE_MS),
        Limit::TranscodingMinutes => (Meter::TranscodingMs, MINUTE_MS),
        Limit::ViewerBytes => (Meter::ViewerBytes, 1),
        Limit::Messages => (Meter::Messages, 1),
    };
    Some(month.get(meter) / unit)
}

impl State {
    /// The open rooms of an application.
    pub fn rooms_of<'a>(
        &'a self,
        application: &'a ApplicationName,
    ) -> impl Iterator<Item = &'a RoomName> {
        let rooms = application.prefixes().flat_map(|prefix| self.rooms.names_with(&prefix));
        rooms.filter(|room| application.owns(room.as_str()))
    }

    /// How many participants an application has.
    #[must_use]
    pub fn participants_of(&self, application: &ApplicationName) -> u64 {
        let count = |room: &RoomName| {
            self.rooms.participants(room).filter(|who| is_counted(room, who.kind)).count() as u64
        };
        self.rooms_of(application).map(count).sum()
    }

    /// How many egresses an application runs.
    #[must_use]
    pub fn egresses_of(&self, application: &ApplicationName) -> u64 {
        let running = self.egresses.egresses().filter(|egress| egress.runs());
        running.filter(|egress| application.owns(egress.room.as_str())).count() as u64
    }

    /// Holds a join against the limits of the room's application. One that replaces a session of
    /// the same identity is nothing new, unless it is a telephone call.
    ///
    /// # Errors
    /// A limit is reached.
    pub fn check_limits_of_join(
        &self,
        room: &RoomName,
        identity: &Identity,
        kind: ParticipantKind,
        now: LogTime,
    ) -> Result<(), LimitReached> {
        let Some(owner) = self.applications.owner(room.as_str()) else { return Ok(()) };
        if kind == ParticipantKind::Sip {
            owner.check_meter(Limit::TelephoneMinutes, now)?;
        }
        let present = self.rooms.participant(room, identity);
        if !is_counted(room, kind) || present.is_some_and(|who| is_counted(room, who.kind)) {
            return Ok(());
        }

        owner.check_meter(Limit::ParticipantMinutes, now)?;
        owner.check_count(Limit::Participants, || self.participants_of(&owner.name))
    }

    /// Holds a new egress against the limits of the room's application.
    ///
    /// # Errors
    /// A limit is reached.
    pub fn check_limits_of_egress(
        &self,
        room: &RoomName,
        spec: &EgressSpec,
        is_on_air: bool,
        now: LogTime,
    ) -> Result<(), LimitReached> {
        let Some(owner) = self.applications.owner(room.as_str()) else { return Ok(()) };
        if spec.passthrough.is_none() {
            owner.check_meter(Limit::MixingMinutes, now)?;
        }
        if spec.recording.is_some() || spec.screenshots.is_some() {
            owner.check_meter(Limit::StoredBytes, now)?;
        }
        if is_on_air {
            owner.check_meter(Limit::ViewerBytes, now)?;
        }
        owner.check_count(Limit::Egresses, || self.egresses_of(&owner.name))
    }
}

/// Holds this month's meters of an application against its limits.
pub(crate) fn read_meters(tx: &mut Transaction<'_>, name: &ApplicationName) {
    let Some(mut application) = tx.state().applications.get(name.as_str()).cloned() else { return };
    let month = month_of(tx.at);
    let amounts = usage_table::amounts(tx, Some(name), Period::Month(month));

    let mut readings = Vec::new();
    application.exhausted.clear();
    for (&limit, &maximum) in &application.terms.limits {
        let Some(used) = metered_use(limit, &amounts) else { continue };
        if used >= maximum {
            application.exhausted.insert(limit, month);
        }
        readings.push((limit, used));
    }

    application_table::put(tx, application);
    readings.into_iter().for_each(|(limit, used)| announce(tx, name, limit, used));
}

/// Sends the webhook `application_limit` for each share of a limit that is newly reached.
pub(crate) fn announce(tx: &mut Transaction<'_>, name: &ApplicationName, limit: Limit, used: u64) {
    let applications = tx.state().applications.clone();
    let Some(before) = applications.get(name.as_str()) else { return };

    let mut after = None;
    for percent in before.unannounced_shares(limit, used, tx.at) {
        let event = json!({
            "application": name,
            "name": limit.name(),
            "maximum": before.terms.limits.get(&limit),
            "used": used,
            "percent": percent,
        });
        let queue = name.prefixed("stoa.limits");
        outbox::on_event(tx, &queue, "application_limit", "limit", &event.to_string());

        let after = after.get_or_insert_with(|| before.clone());
        after.announced.insert((limit, percent), announcement_period(limit, tx.at));
    }
    if let Some(after) = after {
        application_table::put(tx, after);
    }
}
