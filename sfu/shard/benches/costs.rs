//! Benchmark of per-subscriber overhead: resident memory and join time. It uses the product's
//! allocator unwrapped: a counting one adds a header to each allocation, which makes some a fifth
//! larger.
//!
//! `cargo bench -p sfu-shard --bench costs`
#![expect(
    clippy::unwrap_used,
    clippy::print_stdout,
    clippy::indexing_slicing,
    reason = "a benchmark prints, and stops at the first surprise"
)]

use mimalloc::MiMalloc;

mod support;

/// The product's allocator.
#[global_allocator]
static ALLOCATOR: MiMalloc = MiMalloc;

fn main() {
    support::main(&["--only-costs"]);
}
