//! `[chat.limits]`: configurable rate and size limits for chat clients.

use anyhow::bail;
use im_server::{Limits, RestLimits};
use serde::{Deserialize, Serialize};

/// The limits of chat that an operator can set.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct ChatLimits {
    /// The largest frame that a client may send, from 4096 to 1048576 bytes.
    pub(crate) frame_bytes: usize,
    /// How many frames one socket may send in a second, on average.
    pub(crate) frames_per_second: u32,
    /// How many frames one socket may send at once.
    pub(crate) frames_burst: u32,
    /// How many messages one socket may send in a second, on average.
    pub(crate) sends_per_second: u32,
    /// How many messages one socket may send at once.
    pub(crate) sends_burst: u32,
    /// How many queries and searches one socket may make in a second, on average.
    pub(crate) pulls_per_second: u32,
    /// How many queries and searches one socket may make at once.
    pub(crate) pulls_burst: u32,
    /// How many requests of one socket may await their answer, from 1 to 1024.
    pub(crate) requests_in_flight: usize,
    /// How many REST requests one user may make in a second.
    pub(crate) rest_per_second: u32,
    /// How many REST requests all back ends together may make in a second.
    pub(crate) backend_per_second: u32,
    /// How many log-ins may be tried for one account in a minute, and as many changes of its
    /// password.
    pub(crate) logins_per_minute: u32,
    /// How many wrong passwords may come from one address in a minute, and ten times as many wrong
    /// refresh tokens. Beyond that, the address gets status 429 for right ones too. Right
    /// passwords and a back end's log-ins are not counted.
    pub(crate) failed_logins_per_minute: u32,
    /// How many accounts may be created from one address in a minute.
    pub(crate) sign_ups_per_minute: u32,
}

/// Most a second or a minute: beyond it a limit limits nothing.
const RATE_MAX: u32 = 1_000_000;
/// The smallest largest frame: a connect with its token.
const FRAME_BYTES_MIN: usize = 4 * 1024;
/// The largest largest frame.
const FRAME_BYTES_MAX: usize = 1024 * 1024;
/// Most requests in flight: the node's queue is shared by all sockets.
const IN_FLIGHT_MAX: usize = 1_024;

impl Default for ChatLimits {
    fn default() -> Self {
        let usual = Limits::default();
        Self {
            frame_bytes: usual.frame_bytes_max,
            frames_per_second: usual.frames_per_second,
            frames_burst: usual.frames_burst,
            sends_per_second: usual.sends_per_second,
            sends_burst: usual.sends_burst,
            pulls_per_second: usual.pulls_per_second,
            pulls_burst: usual.pulls_burst,
            requests_in_flight: usual.in_flight_max,
            rest_per_second: usual.rest.user_per_second,
            backend_per_second: usual.rest.backend_per_second,
            logins_per_minute: usual.rest.logins_per_minute,
            failed_logins_per_minute: usual.rest.failed_logins_per_minute,
            sign_ups_per_minute: usual.rest.sign_ups_per_minute,
        }
    }
}

impl ChatLimits {
    /// Refuses what makes no sense.
    ///
    /// # Errors
    /// A bound is zero, or so large that it bounds nothing.
    pub(crate) fn check(&self) -> anyhow::Result<()> {
        let rates = [
            ("frames_per_second", self.frames_per_second),
            ("frames_burst", self.frames_burst),
            ("sends_per_second", self.sends_per_second),
            ("sends_burst", self.sends_burst),
            ("pulls_per_second", self.pulls_per_second),
            ("pulls_burst", self.pulls_burst),
            ("rest_per_second", self.rest_per_second),
            ("backend_per_second", self.backend_per_second),
            ("logins_per_minute", self.logins_per_minute),
            ("failed_logins_per_minute", self.failed_logins_per_minute),
            ("sign_ups_per_minute", self.sign_ups_per_minute),
        ];
        for (name, rate) in rates {
            if !(1..=RATE_MAX).contains(&rate) {
                bail!("chat.limits.{name} is {rate}, allowed are 1 to {RATE_MAX}");
            }
        }

        let bytes = self.frame_bytes;
        if !(FRAME_BYTES_MIN..=FRAME_BYTES_MAX).contains(&bytes) {
            bail!(
                "chat.limits.frame_bytes is {bytes}, allowed are {FRAME_BYTES_MIN} to {FRAME_BYTES_MAX}"
            );
        }

        let count = self.requests_in_flight;
        if !(1..=IN_FLIGHT_MAX).contains(&count) {
            bail!("chat.limits.requests_in_flight is {count}, allowed are 1 to {IN_FLIGHT_MAX}");
        }
        Ok(())
    }

    /// The bounds with what the operator set.
    #[must_use]
    pub(crate) fn over(&self, base: Limits) -> Limits {
        Limits {
            frame_bytes_max: self.frame_bytes,
            frames_per_second: self.frames_per_second,
            frames_burst: self.frames_burst,
            sends_per_second: self.sends_per_second,
            sends_burst: self.sends_burst,
            pulls_per_second: self.pulls_per_second,
            pulls_burst: self.pulls_burst,
            in_flight_max: self.requests_in_flight,
            rest: RestLimits {
                user_per_second: self.rest_per_second,
                backend_per_second: self.backend_per_second,
                logins_per_minute: self.logins_per_minute,
                failed_logins_per_minute: self.failed_logins_per_minute,
                sign_ups_per_minute: self.sign_ups_per_minute,
            },
            ..base
        }
    }
}

#[cfg(test)]
mod tests {
    use im_server::Limits;

    use super::ChatLimits;

    #[test]
    fn what_is_set_holds_and_what_is_not_stays() {
        let base = Limits::default();
        let set = ChatLimits { sends_burst: 7, logins_per_minute: 3, ..ChatLimits::default() };
        let limits = set.over(base);
        assert_eq!((limits.sends_burst, limits.rest.logins_per_minute), (7, 3));
        assert_eq!(limits.frames_burst, base.frames_burst);
        assert_eq!(ChatLimits::default().over(base), base);
    }

    #[test]
    fn bounds_that_bound_nothing_or_everything_are_refused_by_name() {
        let refused = |limits: ChatLimits| limits.check().unwrap_err().to_string();
        assert!(ChatLimits::default().check().is_ok());
        let none = ChatLimits { pulls_per_second: 0, ..ChatLimits::default() };
        assert!(refused(none).contains("chat.limits.pulls_per_second is 0"));
        let tiny = ChatLimits { frame_bytes: 10, ..ChatLimits::default() };
        assert!(refused(tiny).contains("4096 to 1048576"));
        let huge = ChatLimits { requests_in_flight: 1 << 20, ..ChatLimits::default() };
        assert!(refused(huge).contains("requests_in_flight"));
    }
}
