//! REST rate limits: logins per account, sign-ups per address, requests per token bearer.
//!
//! Each kind has its own [`RequestLimits`], so that a flood of one cannot evict the buckets of
//! another.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::{Error, rate_limit::TokenBuckets};

/// Most that are counted at once.
const COUNTED_MAX: usize = 65_536;

/// Token buckets by caller and operation.
#[derive(Debug)]
pub struct RequestLimits(Mutex<TokenBuckets<String>>);

impl Default for RequestLimits {
    fn default() -> Self {
        Self(Mutex::new(TokenBuckets::new(COUNTED_MAX)))
    }
}

impl RequestLimits {
    /// Counts one try, of `per_minute` on average and at once.
    ///
    /// # Errors
    /// The limit is reached.
    pub fn minute(&self, now: Instant, who: String, per_minute: u32) -> Result<(), Error> {
        // A bucket knows seconds: time passes sixty times slower for those that know minutes.
        self.take(now, who, per_minute, 60)
    }

    /// Whether `what` has not been the first for a minute. Nothing is refused, so no metric counts
    /// the others.
    pub fn is_first_in_minute(&self, now: Instant, what: String) -> bool {
        self.0.lock().take(now, what, 1.0 / 60.0, 1).is_ok()
    }

    /// Counts one request, of `per_second` on average and some seconds' worth at once.
    ///
    /// # Errors
    /// The limit is reached.
    pub fn second(&self, now: Instant, who: String, per_second: u32) -> Result<(), Error> {
        self.take(now, who, per_second.saturating_mul(4), 4)
    }

    /// Runs an attempt that counts against `per_minute` only if `is_failure` holds for its error.
    /// It counts while it runs, and if it is cancelled: a client that hangs up gains nothing.
    ///
    /// # Errors
    /// The limit is reached, or the attempt fails.
    pub async fn count_failure<T>(
        &self,
        who: String,
        per_minute: u32,
        is_failure: fn(&Error) -> bool,
        attempt: impl Future<Output = Result<T, Error>>,
    ) -> Result<T, Error> {
        self.minute(Instant::now(), who.clone(), per_minute)?;
        let result = attempt.await;
        if !result.as_ref().is_err_and(is_failure) {
            self.0.lock().refund(&who);
        }
        result
    }

    fn take(&self, now: Instant, who: String, burst: u32, seconds: u32) -> Result<(), Error> {
        let mut buckets = self.0.lock();
        let rate = f64::from(burst) / f64::from(seconds);
        buckets.take(now, who, rate, burst).map_err(|after| {
            metrics::counter!("stoa_rest_requests_limited_total").increment(1);
            Error::RateLimited { after: after.max(Duration::from_millis(1)) }
        })
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::time::Instant;

    use super::RequestLimits;
    use crate::Error;

    #[test]
    fn tries_are_counted_by_the_minute_for_each_alone() {
        let (attempts, now) = (RequestLimits::default(), Instant::now());
        let attempt = |now, who: &str| attempts.minute(now, who.to_owned(), 2);
        assert_eq!(attempt(now, "ada"), Ok(()));
        assert_eq!(attempt(now, "ada"), Ok(()));
        let refused = attempt(now, "ada");
        assert_eq!(refused, Err(Error::RateLimited { after: Duration::from_secs(30) }));
        assert_eq!(attempt(now, "bob"), Ok(()));
        assert_eq!(attempt(now + Duration::from_secs(31), "ada"), Ok(()));
    }
}
