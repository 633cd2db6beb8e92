//! Media between nodes.
