//! Waiting for the end of an API key or an operator, for whatever stays open on their word.

use std::{future::pending, pin::Pin};

use state_machine::endings::Provenance;

use crate::LogClient;

/// Watches the makers behind one connection. It costs nothing until a maker of the cluster ends.
pub struct EndingWatch {
    provenance: Provenance,
    /// `None` if there is no maker, or the end was reported. It is kept between polls, so that a
    /// busy connection does not take the locks of the state and of the waiters for each frame.
    ending: Option<Pin<Box<dyn Future<Output = ()> + Send + Sync>>>,
}

impl LogClient {
    /// Begins to watch these makers. It also notices an end that lies in the past.
    #[must_use]
    pub fn watch_ending(&self, provenance: Provenance) -> EndingWatch {
        if provenance.is_empty() {
            return EndingWatch { provenance, ending: None };
        }

        let (dispatcher, watched) = (std::sync::Arc::clone(&self.0.dispatcher), provenance.clone());
        let ending = async move {
            loop {
                let any_ended = dispatcher.maker_ended.notified();
                if watched.has_ended(&dispatcher.state()) {
                    return;
                }
                any_ended.await;
            }
        };
        EndingWatch { provenance, ending: Some(Box::pin(ending)) }
    }
}

impl EndingWatch {
    /// The makers.
    #[must_use]
    pub const fn provenance(&self) -> &Provenance {
        &self.provenance
    }

    /// Ends when one of the makers has, and never after that. Cancel safe.
    pub async fn ended(&mut self) {
        match &mut self.ending {
            Some(ending) => ending.await,
            None => pending().await,
        }
        self.ending = None;
    }
}
