//! How a cluster is doing, and how each node has been doing. Pure.
//!
//! Invariant: what could not be checked is a finding, and never counts as well.
//!
//! There is one list of findings. The health, `stoa cluster status`, the console, the metric
//! `stoa_findings` and the alerts all show it, and keep none of their own. To add a finding:
//!
//! - **A part of a node knows it**, such as a failing receiver. Declare a `conditions::Condition`
//!   beside that code, and raise and clear it. Nothing else needs an edit.
//! - **It follows from metrics.** Add a row to `node/src/telemetry/symptoms.rs`.
//! - **It follows from the cluster's state**, so that any node can tell. Add a notice in
//!   `cluster/admin/src/survey/notices.rs`.
//! - **It needs several nodes' vitals, or fields for programs.** Add a [`verdict::Trouble`], and
//!   its words in the console (`web/src/console/health/model.ts`), which otherwise shows English.
//!
//! Each has a cause, a remedy and a link into the manual, which tidy follows. Give it a row under
//! "Health findings" in `docs/reference/operating.md`. Tidy also asks of each warning in the log
//! which finding it is, or why it is none (`xtask/src/tidy/findings.rs`).
//!
//! Codemap: [`verdict`] turns what the nodes report into findings with advice; [`figures`] keeps a
//! node's samples of the last day, and makes series of them.

pub mod figures;
pub mod verdict;
