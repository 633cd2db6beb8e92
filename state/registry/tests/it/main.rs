//! Tests of the machine with all its domains.
#![cfg(test)]

mod egress_paths;
mod empty_rooms;
mod endings;
mod levels;
mod machine;
mod outbox;
mod personal_data;
mod registry;
mod restores;
mod table_numbers;
mod usage;
