//! The control loop: makes sessions and media threads follow the replicated rooms.
