//! Chat clients against the server's state machine, with seeded faults.
