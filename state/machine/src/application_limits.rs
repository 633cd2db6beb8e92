//! What an application may begin, and the events of coming near one of its limits.
//!
//! Whatever costs minutes or bytes is a [`Demand`], and [`State::permit`] is the one place that
//! holds it against the owner's state and limits. Each demand begins in one function:
//!
//! - Joins, egresses and transfers begin in a domain's `apply`, which asks for itself. Their limits
//!   are therefore exact.
//! - Messages, chat's files, recordings and streams' sources pass one gate each, which asks.
//! - Assets, tasks and playback have several beginnings, and their function takes a [`Permit`]. Its
//!   caller has asked, or names an [`Exemption`].
//!
//! Uploads also hold their bytes in [`crate::reservations`].

use alloc::{string::ToString as _, vec::Vec};

use proto::{
    application::{ApplicationRefusal, Limit, LimitReached},
    egress::EgressSpec,
    grant::ParticipantKind,
    id::{ApplicationName, Identity, RoomName},
    time::LogTime,
};
use serde_json::json;

use crate::{
    State, Transaction,
    application_table::{self, Application, ApplicationTable, announcement_period},
    dates::month_of,
    mix_room::is_mix_room,
    outbox,
    usage::MINUTE_MS,
    usage_table::{self, Amounts, Meter, Period},
};

/// Something new that costs an application minutes or bytes.
#[derive(Clone, Copy, Debug)]
pub enum Demand<'a> {
    /// A participant in the room. One that replaces a session of the same identity is nothing new,
    /// unless it is a telephone call.
    Join(&'a Identity, ParticipantKind),
    /// An egress of the room.
    Egress { spec: &'a EgressSpec, is_on_air: bool },
    /// An encoder or a pull, beside so many other streams.
    Source { other_streams: u64 },
    /// A telephone call that has no room yet, or its transfer.
    TelephoneCall,
    /// Files whose size is not known yet.
    Storage,
    /// A task of the library that transcodes, and stores the result.
    Transcoding,
    /// A viewer's request for an asset.
    Playback,
    /// A chat message.
    Message,
    /// A call in a conversation, which must not ring if nobody could join.
    ChatCall,
    /// Something that no limit counts.
    Unmetered,
}

/// Proof that the owner's limits were asked.
#[derive(Clone, Copy, Debug)]
pub struct Permit {
    bytes_max: u64,
}

/// Why something begins without the limits being asked.
#[derive(Clone, Copy, Debug)]
pub enum Exemption {
    /// It is a part or the result of work that had a permit. To refuse it would lose that work.
    UnderWay,
    /// The cluster starts it by itself, and no caller could be told of a refusal.
    Automatic,
    /// It repeats a request that had a permit, and makes nothing new.
    Repetition,
}

impl Permit {
    pub(crate) const UNBOUNDED: Self = Self::for_bytes(u64::MAX);

    /// The permit of something that must not be refused.
    #[must_use]
    pub const fn exempt(_: Exemption) -> Self {
        Self::UNBOUNDED
    }

    pub(crate) const fn for_bytes(bytes_max: u64) -> Self {
        Self { bytes_max }
    }

    /// The most bytes that an upload may have with it.
    #[must_use]
    pub const fn bytes_max(self) -> u64 {
        self.bytes_max
    }
}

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
        Limit::PlayedBytes => (Meter::PlayedBytes, 1),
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

    /// Holds a demand against the application that owns `name`: a room, stream, user, trunk or
    /// library.
    ///
    /// # Errors
    /// The application is shut out, or has reached a limit.
    pub fn permit(
        &self,
        name: &str,
        demand: Demand<'_>,
        now: LogTime,
    ) -> Result<Permit, ApplicationRefusal> {
        if let Some(owner) = self.applications.active_owner(name)? {
            self.check_limits(owner, name, demand, now)?;
        }
        Ok(Permit::UNBOUNDED)
    }

    fn check_limits(
        &self,
        owner: &Application,
        name: &str,
        demand: Demand<'_>,
        now: LogTime,
    ) -> Result<(), LimitReached> {
        let meter = |limit| owner.check_meter(limit, now);
        let meter_if = |applies: bool, limit| if applies { meter(limit) } else { Ok(()) };

        match demand {
            Demand::Join(identity, kind) => {
                meter_if(kind == ParticipantKind::Sip, Limit::TelephoneMinutes)?;
                let room = &RoomName::from(name);
                let present = self.rooms.participant(room, identity);
                if !is_counted(room, kind) || present.is_some_and(|who| is_counted(room, who.kind))
                {
                    return Ok(());
                }
                meter(Limit::ParticipantMinutes)?;
                owner.check_count(Limit::Participants, &|| self.participants_of(&owner.name))
            }
            Demand::Egress { spec, is_on_air } => {
                let stores = spec.recording.is_some() || spec.screenshots.is_some();
                meter_if(spec.passthrough.is_none(), Limit::MixingMinutes)?;
                meter_if(stores, Limit::StoredBytes)?;
                meter_if(is_on_air, Limit::ViewerBytes)?;
                owner.check_count(Limit::Egresses, &|| self.egresses_of(&owner.name))
            }
            Demand::Source { other_streams } => {
                meter(Limit::ViewerBytes)?;
                owner.check_count(Limit::Streams, &|| other_streams)
            }
            Demand::TelephoneCall => meter(Limit::TelephoneMinutes),
            Demand::Storage => meter(Limit::StoredBytes),
            Demand::Transcoding => {
                meter(Limit::TranscodingMinutes).and_then(|()| meter(Limit::StoredBytes))
            }
            Demand::Playback => meter(Limit::PlayedBytes),
            Demand::Message => meter(Limit::Messages),
            Demand::ChatCall => {
                meter(Limit::Messages).and_then(|()| meter(Limit::ParticipantMinutes))
            }
            Demand::Unmetered => Ok(()),
        }
    }
}

impl ApplicationTable {
    /// The application that owns a name, if one does.
    ///
    /// # Errors
    /// It is suspended or deleted.
    pub fn active_owner(&self, name: &str) -> Result<Option<&Application>, ApplicationRefusal> {
        match self.owner(name) {
            Some(owner) if !owner.is_active() => {
                Err(ApplicationRefusal::ShutOut(owner.name.clone()))
            }
            owner => Ok(owner),
        }
    }
}

impl Application {
    /// Whether a meter has reached the limit, or the limit is 0.
    #[must_use]
    pub fn is_exhausted(&self, limit: Limit, now: LogTime) -> bool {
        self.check_meter(limit, now).is_err()
    }

    fn check_meter(&self, limit: Limit, now: LogTime) -> Result<(), LimitReached> {
        let still_holds = |month: &u32| !limit.is_monthly() || *month == month_of(now);
        let is_used_up = self.exhausted.get(&limit).is_some_and(still_holds);
        self.check_count(limit, &|| if is_used_up { u64::MAX } else { 0 })
    }

    /// Refuses one more if there are as many as the limit allows. Without one, nothing is counted.
    fn check_count(&self, limit: Limit, count: &dyn Fn() -> u64) -> Result<(), LimitReached> {
        let reached = self.terms.limits.get(&limit).filter(|maximum| count() >= **maximum);
        let Some(&maximum) = reached else { return Ok(()) };
        Err(LimitReached { application: self.name.clone(), limit, maximum })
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
