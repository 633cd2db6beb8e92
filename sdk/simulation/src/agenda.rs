//! Virtual time.

use std::{collections::BTreeMap, time::Duration};

use sdk_core::Now;

use crate::{
    DeviceName,
    event::{DeviceEvent, Event, ServerEvent},
};

/// When every run begins, in Unix milliseconds.
const START_MS: u64 = 1_800_000_000_000;

/// The clock, and what is still to happen. Events of one millisecond keep their order.
#[derive(Debug, Default)]
pub(crate) struct Agenda {
    /// Milliseconds since the run began.
    pub(crate) now_ms: u64,
    events: BTreeMap<(u64, u64), Event>,
    last_number: u64,
}

impl Agenda {
    pub(crate) const fn now(&self) -> Now {
        Now { uptime: Duration::from_millis(self.now_ms), unix_ms: START_MS + self.now_ms }
    }

    /// A number that the run has not used yet.
    pub(crate) const fn unique(&mut self) -> u64 {
        self.last_number += 1;
        self.last_number
    }

    pub(crate) fn for_device(&mut self, delay_ms: u64, device: DeviceName, event: DeviceEvent) {
        self.add(delay_ms, Event::Device(device, event));
    }

    pub(crate) fn for_server(&mut self, delay_ms: u64, event: ServerEvent) {
        self.add(delay_ms, Event::Server(event));
    }

    /// Moves the clock to the next event, or to `until_ms` if none comes by then.
    pub(crate) fn next_until(&mut self, until_ms: u64) -> Option<Event> {
        let due = self.events.first_entry().filter(|first| first.key().0 <= until_ms);
        self.now_ms = due.as_ref().map_or(until_ms, |due| due.key().0);
        due.map(|due| due.remove())
    }

    fn add(&mut self, delay_ms: u64, event: Event) {
        let place = (self.now_ms + delay_ms, self.unique());
        self.events.insert(place, event);
    }
}

/// A way on which nothing overtakes, even if its delay shrinks.
#[derive(Debug, Default)]
pub(crate) struct Fifo {
    last_arrival_ms: u64,
}

impl Fifo {
    /// How long something takes that enters now.
    pub(crate) fn delay(&mut self, agenda: &Agenda, delay_ms: u64) -> u64 {
        self.last_arrival_ms = self.last_arrival_ms.max(agenda.now_ms + delay_ms);
        self.last_arrival_ms - agenda.now_ms
    }
}
