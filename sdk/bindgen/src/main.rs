//! Writes the Kotlin, Swift and Python sources for the chat library.

fn main() {}
