//! Egress, ingress, pulls, recordings and WHEP of live streams.
