//! A device with the TypeScript client. Its application is `web/im/tests/simulated`, which gets
//! each event as a command, and responds with what the client has done once it rests.

mod process;

use serde_json::{Value, json};

use crate::{
    Action, Chat, Defect, DeviceName, Fault, Rule, Violation,
    device::RESTART_MS,
    environment::Environment,
    event::{DeviceEvent, SocketEvent},
    ledger::Promise,
    server::Server,
    surroundings::Surroundings,
};

/// A browser.
#[derive(Debug)]
pub(crate) struct Browser {
    pub(crate) name: DeviceName,
    pub(crate) user: &'static str,
    surroundings: Surroundings,
    is_running: bool,
    is_synced: bool,
    socket: Option<u64>,
    timeout_ms: Option<u64>,
    defect: Option<Defect>,
}

impl Browser {
    pub(crate) fn install(outside: &mut Environment, name: DeviceName) -> Result<Self, Violation> {
        let mut browser = Self {
            name,
            user: name.split('/').next().unwrap_or(name),
            surroundings: Surroundings::default(),
            is_running: false,
            is_synced: false,
            socket: None,
            timeout_ms: None,
            defect: None,
        };
        browser.command(outside, json!({ "kind": "install" }))?;
        browser.handle(outside, DeviceEvent::Start)?;
        Ok(browser)
    }

    /// Only those defects are possible that can be caused from outside the client.
    pub(crate) fn set_defect(&mut self, defect: Defect) -> Result<(), Violation> {
        self.defect = Some(defect);
        let is_possible = matches!(defect, Defect::ForgetsOutbox | Defect::GarblesText);
        Rule::NoError.check(is_possible, || format!("a browser cannot have {defect:?}"))
    }

    pub(crate) fn is_synced(&self, server: &Server) -> bool {
        self.is_synced && self.socket.is_some_and(|id| server.is_sound(id))
    }

    /// An action is left out while the application does not run.
    pub(crate) fn act(
        &mut self,
        outside: &mut Environment,
        action: Action,
    ) -> Result<(), Violation> {
        if !self.is_running {
            return Ok(());
        }

        let word = action.has_text().then(|| outside.ledger.new_word());
        let server_time = outside.agenda.now().unix_ms;
        let action = format!("{action:?}");
        let act =
            json!({ "kind": "act", "action": action, "word": word, "serverTime": server_time });
        self.command(outside, act)
    }

    pub(crate) fn inject(
        &mut self,
        outside: &mut Environment,
        fault: Fault,
    ) -> Result<(), Violation> {
        match fault {
            Fault::Kill(duration_ms) => self.kill(outside, duration_ms),
            Fault::FailCommit => self.command(outside, json!({ "kind": "failCommit" }))?,
            // Its files are uploaded already.
            Fault::InterruptUpload => {}
            _ => self.surroundings.inject(outside, self.name, fault),
        }
        Ok(())
    }

    pub(crate) fn handle(
        &mut self,
        outside: &mut Environment,
        event: DeviceEvent,
    ) -> Result<(), Violation> {
        let command = match event {
            DeviceEvent::Start if !self.is_running => {
                if self.defect == Some(Defect::ForgetsOutbox) {
                    // This gives it an empty store.
                    self.command(outside, json!({ "kind": "install" }))?;
                }
                self.is_running = true;
                json!({ "kind": "start", "seed": outside.agenda.unique() })
            }
            DeviceEvent::Socket(id, event) if self.socket == Some(id) => match event {
                SocketEvent::Opened => json!({ "kind": "opened" }),
                SocketEvent::Closed(code) => json!({ "kind": "closed", "code": code }),
                SocketEvent::Frame(bytes) => {
                    let mut text = String::from_utf8(bytes)?;
                    if self.defect == Some(Defect::GarblesText) {
                        text = text.replace("word", "word0");
                    }
                    outside.trace(|| format!("{} < {text}", self.name));
                    json!({ "kind": "frame", "text": text })
                }
            },
            DeviceEvent::Timeout if self.timeout_ms == Some(outside.agenda.now_ms) => {
                self.timeout_ms = None;
                json!({ "kind": "timeout" })
            }
            // It was meant for a socket, a timer or an application that is gone.
            _ => return Ok(()),
        };
        self.command(outside, command)
    }

    /// Gives the application a command, and carries out what follows from it.
    pub(crate) fn command(
        &mut self,
        outside: &mut Environment,
        command: Value,
    ) -> Result<(), Violation> {
        let response = self.ask(outside, command)?;
        self.is_synced = response.get("isSynced") == Some(&Value::Bool(true));

        let at_ms = response.get("wakeAt").and_then(Value::as_u64).filter(|_| self.is_running);
        if let Some(at_ms) = at_ms.filter(|at_ms| self.timeout_ms != Some(*at_ms)) {
            let delay_ms = at_ms - outside.agenda.now_ms;
            outside.agenda.for_device(delay_ms, self.name, DeviceEvent::Timeout);
        }
        self.timeout_ms = at_ms;

        let outputs = response.get("outputs").and_then(Value::as_array);
        outputs.into_iter().flatten().try_for_each(|output| self.carry_out(outside, output))
    }

    /// Gives the application a command, and returns its response.
    pub(crate) fn ask(&self, outside: &Environment, command: Value) -> Result<Value, Violation> {
        let clock = self.surroundings.now(&outside.agenda).unix_ms;
        let mut line =
            json!({ "device": self.name, "uptime": outside.agenda.now_ms, "clock": clock });
        line.as_object_mut().map(|fields| fields.insert("command".to_owned(), command));
        let response = process::ask(&line)?;

        let Some(evidence) = response.get("evidence").and_then(Value::as_str) else {
            return Ok(response);
        };
        let rules = [Rule::NothingDoubled, Rule::Settles, Rule::ViewsEqual, Rule::TextErased];
        let rule = rules.into_iter().find(|rule| format!("{rule:?}") == text(&response, "rule"));
        Err(rule.unwrap_or(Rule::NoError).broken(format!("{}: {evidence}", self.name)))
    }

    fn carry_out(&mut self, outside: &mut Environment, output: &Value) -> Result<(), Violation> {
        match text(output, "kind") {
            "fetchToken" if self.is_running => {
                let token = self.surroundings.token(&outside.agenda, self.user).text;
                self.command(outside, json!({ "kind": "token", "text": token }))?;
            }
            "fetchToken" => {}
            "connect" => self.socket = Some(outside.server.dial(&mut outside.agenda, self.name)),
            "frame" => self.transmit(outside, output),
            "disconnect" => self.disconnect(outside),
            "ended" => self.kill(outside, RESTART_MS),
            "refused" => drop(outside.ledger.refused.insert(key_of(output)?.to_vec())),
            _ => outside.ledger.promises.push((self.name, promise_of(output)?)),
        }
        Ok(())
    }

    fn transmit(&self, outside: &mut Environment, output: &Value) {
        let Some(socket) = self.socket else { return };
        if !["ping", "ack", "renew"].contains(&text(output, "request")) {
            outside.active_at_ms = outside.agenda.now_ms;
        }

        let frame = text(output, "text");
        outside.trace(|| format!("{} > {frame}", self.name));
        outside.server.transmit(&mut outside.agenda, socket, Some(frame.into()));
    }

    fn disconnect(&mut self, outside: &mut Environment) {
        if let Some(socket) = self.socket.take() {
            outside.server.transmit(&mut outside.agenda, socket, None);
        }
    }

    /// The client gets no further event, and the next start replaces it.
    fn kill(&mut self, outside: &mut Environment, duration_ms: u64) {
        if !std::mem::take(&mut self.is_running) {
            return;
        }
        outside.trace(|| format!("{} is killed", self.name));
        self.timeout_ms = None;
        self.disconnect(outside);
        outside.agenda.for_device(duration_ms, self.name, DeviceEvent::Start);
    }
}

fn text<'a>(object: &'a Value, field: &str) -> &'a str {
    object.get(field).and_then(Value::as_str).unwrap_or_default()
}

fn key_of(output: &Value) -> Result<[u8; 16], Violation> {
    Ok(serde_json::from_value(output.get("key").cloned().unwrap_or_default())?)
}

fn promise_of(output: &Value) -> Result<Promise, Violation> {
    let unknown = || Rule::NoError.broken(format!("an unknown output: {output}"));
    let chat = || -> Result<Chat, Violation> {
        let mut chats = crate::generate::ALL_CHATS.into_iter();
        chats.find(|chat| *chat == text(output, "chat")).ok_or_else(unknown)
    };
    let seq = output.get("seq").and_then(Value::as_u64).unwrap_or(0);

    Ok(match text(output, "kind") {
        "send" => {
            let word = text(output, "word").to_owned();
            Promise::Send { chat: chat()?, cmid: key_of(output)?, word }
        }
        kind @ ("change" | "recall") => Promise::Change {
            chat: chat()?,
            seq,
            key: key_of(output)?,
            is_recall: kind == "recall",
        },
        "discard" => Promise::Discard(key_of(output)?),
        "read" => Promise::Read { chat: chat()?, seq },
        _ => return Err(unknown()),
    })
}
