//! A device's clock and its source of tokens, which both kinds of client share.

use sdk_core::{Now, Token};

use crate::{DeviceName, Fault, agenda::Agenda, environment::Environment};

/// A token with a longer life is not renewed within a script.
const SHORT_LIFE_MS_MAX: u64 = 60_000;

/// What outlasts the application.
#[derive(Debug, Default)]
pub(crate) struct Surroundings {
    clock_ahead_ms: i64,
    token_life_ms: Option<u64>,
    has_foreign_token: bool,
}

impl Surroundings {
    /// The time as the device has it.
    pub(crate) const fn now(&self, agenda: &Agenda) -> Now {
        let now = agenda.now();
        Now { unix_ms: now.unix_ms.saturating_add_signed(self.clock_ahead_ms), ..now }
    }

    /// `USER..EXPIRY`, in Unix seconds or 0. A JWT has its claims between the two dots.
    pub(crate) fn token(&mut self, agenda: &Agenda, user: &str) -> Token {
        let other = if user == "bob" { "ada" } else { "bob" };
        let owner = if std::mem::take(&mut self.has_foreign_token) { other } else { user };
        let expires_at_s = self.token_life_ms.map(|life| (agenda.now().unix_ms + life) / 1_000);
        Token { text: format!("{owner}..{}", expires_at_s.unwrap_or(0)), expires_at_s }
    }

    /// Takes a fault of its own, and passes the others on to the network.
    pub(crate) fn inject(&mut self, outside: &mut Environment, device: DeviceName, fault: Fault) {
        match fault {
            Fault::SkewClock(ahead_ms) => self.clock_ahead_ms = ahead_ms,
            Fault::TokenLife(life_ms) => self.token_life_ms = Some(life_ms),
            Fault::ForeignToken => {
                self.has_foreign_token = true;
                if self.token_life_ms.is_some_and(|life_ms| life_ms <= SHORT_LIFE_MS_MAX) {
                    return;
                }
            }
            _ => return outside.server.inject(&mut outside.agenda, device, fault),
        }
        outside.server.inject(&mut outside.agenda, device, Fault::Cut(0));
    }
}
