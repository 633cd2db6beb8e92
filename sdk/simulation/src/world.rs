//! One run of a script.

use std::collections::{BTreeMap, btree_map::Entry};

use sdk_core::pb::{self, client_frame::Body as Request};

use crate::{
    Chat, DeviceName, Fault, Rule, Step, Violation,
    agenda::{Agenda, Event},
    checks,
    device::{Device, text_send},
    ledger::Ledger,
    server::Server,
};

/// Clients have settled when they ask nothing for this long, which exceeds the core's every pause.
const QUIET_MS: u64 = 31_000;
/// They must have settled after this long.
const SETTLE_MS_MAX: u64 = 600_000;

/// How a script is run.
#[derive(Clone, Copy, Debug, Default)]
pub struct RunOptions {
    /// The output with this number, counted from 0 over all cores, is not carried out. Its
    /// application is killed instead.
    pub kill_at: Option<u64>,
    /// Whether the report lists all steps and frames.
    pub trace: bool,
}

/// What became of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    /// The first rule that was broken.
    pub result: Result<(), Violation>,
    /// How many outputs the cores had, and so at how many points they can be killed.
    pub outputs: u64,
    /// Empty unless the options ask for it.
    pub trace: Vec<String>,
}

/// Runs a script, ends its faults, and checks the result.
#[must_use]
pub fn run(script: &[Step], options: RunOptions) -> Report {
    let mut world = match World::new(options) {
        Ok(world) => world,
        Err(violation) => return Report { result: Err(violation), outputs: 0, trace: Vec::new() },
    };

    let result = script.iter().try_for_each(|step| world.step(*step)).and_then(|()| world.finish());
    Report { result, outputs: world.environment.outputs, trace: world.environment.trace }
}

/// All that is outside the devices.
#[derive(Debug)]
pub(crate) struct Environment {
    pub(crate) agenda: Agenda,
    pub(crate) server: Server,
    pub(crate) ledger: Ledger,
    /// When a client last did more than keep its socket alive.
    pub(crate) active_at_ms: u64,
    options: RunOptions,
    outputs: u64,
    trace: Vec<String>,
}

impl Environment {
    /// Counts an output, and returns whether it is the one at which to kill.
    pub(crate) fn is_time_to_kill(&mut self) -> bool {
        self.outputs += 1;
        self.options.kill_at == Some(self.outputs - 1)
    }

    pub(crate) fn trace(&mut self, line: impl FnOnce() -> String) {
        if self.options.trace {
            self.trace.push(format!("{:>6} {}", self.agenda.now_ms, line()));
        }
    }
}

struct World {
    environment: Environment,
    devices: BTreeMap<DeviceName, Device>,
}

impl World {
    fn new(options: RunOptions) -> Result<Self, Violation> {
        let agenda = Agenda::default();
        let environment = Environment {
            server: Server::new(&agenda)?,
            agenda,
            ledger: Ledger::default(),
            active_at_ms: 0,
            options,
            outputs: 0,
            trace: Vec::new(),
        };
        Ok(Self { environment, devices: BTreeMap::new() })
    }

    fn step(&mut self, step: Step) -> Result<(), Violation> {
        self.environment.trace(|| format!("{step:?}"));
        match step {
            Step::Wait(duration_ms) => self.wait(duration_ms),
            Step::Act(name, action) => self.on(name, |device, outside| device.act(outside, action)),
            Step::Fail(name, fault) => self.on(name, |device, outside| {
                device.inject(outside, fault);
                Ok(())
            }),
            Step::Break(name, defect) => self.on(name, |device, _| {
                device.defect = Some(defect);
                Ok(())
            }),
            Step::Lag(node, stage, lag_ms) => {
                self.environment.server.set_lag(node, stage, lag_ms);
                Ok(())
            }
            Step::Burst(chat, count) => self.burst(chat, count),
            Step::Trim(keep_ms) => {
                self.environment.server.trim(&mut self.environment.agenda, keep_ms)
            }
        }
    }

    /// Does something with a device, which is installed if it is new.
    fn on(
        &mut self,
        name: DeviceName,
        work: impl FnOnce(&mut Device, &mut Environment) -> Result<(), Violation>,
    ) -> Result<(), Violation> {
        let device = match self.devices.entry(name) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) => new.insert(Device::install(&mut self.environment, name)?),
        };
        work(device, &mut self.environment)
    }

    fn burst(&mut self, chat: Chat, count: usize) -> Result<(), Violation> {
        let Environment { agenda, server, ledger, .. } = &mut self.environment;
        for _ in 0..count {
            let send: pb::Send = text_send(agenda, chat, ledger.new_word());
            server.execute(agenda, &"cy".parse()?, Request::Send(send));
        }
        Ok(())
    }

    fn wait(&mut self, duration_ms: u64) -> Result<(), Violation> {
        let until_ms = self.environment.agenda.now_ms + duration_ms;
        while let Some(event) = self.environment.agenda.next_until(until_ms) {
            match event {
                Event::Device(name, event) => {
                    self.on(name, |device, outside| device.handle(outside, event))?;
                }
                Event::Server(event) => {
                    self.environment.server.handle(&mut self.environment.agenda, event)?;
                }
            }
        }
        Ok(())
    }

    fn settle(&mut self) -> Result<(), Violation> {
        let deadline_ms = self.environment.agenda.now_ms + SETTLE_MS_MAX;
        self.environment.active_at_ms = self.environment.agenda.now_ms;
        while self.environment.agenda.now_ms < deadline_ms {
            self.wait(1_000)?;

            let Environment { agenda, server, active_at_ms, .. } = &self.environment;
            let is_quiet = agenda.now_ms >= active_at_ms + QUIET_MS;
            if is_quiet && self.devices.values().all(|device| device.is_synced(server)) {
                return Ok(());
            }
        }
        Err(Rule::Settles.broken(format!("the clients are still busy after {SETTLE_MS_MAX} ms")))
    }

    /// Checks in rounds, since opening the views and reconnecting repair what might have stayed wrong.
    fn finish(&mut self) -> Result<(), Violation> {
        self.environment.trace(|| "the faults end".to_owned());
        self.environment.server.heal(&mut self.environment.agenda);
        self.settle()?;
        self.check()?;

        self.environment.trace(|| "all views open".to_owned());
        for device in self.devices.values_mut() {
            device.open_everything(&mut self.environment)?;
        }
        self.settle()?;
        self.check()?;

        self.environment.trace(|| "all reconnect".to_owned());
        for device in self.devices.values_mut() {
            device.inject(&mut self.environment, Fault::Cut(0));
        }
        self.settle()?;
        self.devices.values().try_for_each(|device| checks::check_titles(&self.environment, device))
    }

    fn check(&self) -> Result<(), Violation> {
        self.devices
            .values()
            .try_for_each(|device| checks::check_settled(&self.environment, device))
    }
}
