//! The chat client as a library for Kotlin, Swift and Python.
