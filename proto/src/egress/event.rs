//! Egress events.

use serde::{Deserialize, Serialize};

use super::model::Egress;

/// Something that happened to an egress.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EgressEvent {
    /// The kind of event.
    pub kind: EventKind,
    /// The egress as it is then; of one that is forgotten, as it was last.
    pub egress: Egress,
}

/// What happened.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum EventKind {
    /// It was asked for.
    Started,
    /// Its spec, state, holder or a push changed.
    Changed,
    /// It is over.
    Ended,
    /// Its name is free again.
    Forgotten,
    /// It had ended before, and all its outputs are now in their final location.
    Finalized,
}
