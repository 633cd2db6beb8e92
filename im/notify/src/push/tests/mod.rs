//! Tests of the planner, the holder and the composer together, over real rows and in virtual time.

mod corrections;
mod failures;
mod quiet_hours;
mod rules;
mod world;
