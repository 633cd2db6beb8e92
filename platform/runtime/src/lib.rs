//! What the parts of one process share. It knows nothing of the cluster or of any product.
//!
//! Codemap: [`spawn`] starts tasks; [`background`] paces work on large files; [`descriptors`]
//! budgets sockets; [`conditions`] keeps what is wrong just now; [`worker`] starts the child
//! process in which codecs run.

pub mod background;
pub mod conditions;
pub mod descriptors;
pub mod spawn;
pub mod worker;
