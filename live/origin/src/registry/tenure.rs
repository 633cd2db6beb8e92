//! Tells what was made of one broadcast on this node from what is made of the next of its name.

use std::sync::{
    Arc,
    atomic::{AtomicUsize, Ordering},
};

/// Counts how often a stream has begun again after its end, or has come here from another node.
#[derive(Debug, Default)]
pub(super) struct Arrivals(Arc<AtomicUsize>);

/// A broadcast's time on this node. It lasts through reconnects, until the next broadcast begins or
/// the publisher has been at another node and is back.
#[derive(Clone, Debug)]
pub struct Tenure {
    arrivals: Arc<AtomicUsize>,
    number: usize,
}

impl Arrivals {
    /// Ends the present tenure, and begins the next.
    pub(super) fn count(&self) {
        self.0.fetch_add(1, Ordering::Relaxed);
    }

    /// The present tenure.
    pub(super) fn tenure(&self) -> Tenure {
        Tenure { arrivals: Arc::clone(&self.0), number: self.0.load(Ordering::Relaxed) }
    }
}

impl Tenure {
    /// Whether a later one has begun.
    pub(crate) fn is_over(&self) -> bool {
        self.arrivals.load(Ordering::Relaxed) != self.number
    }
}

impl PartialEq for Tenure {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.arrivals, &other.arrivals) && self.number == other.number
    }
}
