//! What chat sends out of the cluster. Each thing is claimed in the log before it leaves.
//!
//! Codemap: [`callbacks`] asks and informs the application's back end; [`push`] decides which
//! devices to notify, and [`providers`] has the clients of the push services; [`sms`] has
//! templates, budgets and verification codes, and [`carriers`] the links to the carriers.

pub mod callbacks;
pub mod carriers;
pub mod providers;
pub mod push;
pub mod sms;
