//! Reasons for refusals, with their STUN error codes and metric labels.

macro_rules! refusals {
    ($($name:ident $code:literal $label:literal $doc:literal)*) => {
        /// Why a request, packet or connection is refused.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Refusal {
            $(#[doc = $doc] $name,)*
        }

        impl Refusal {
            /// The error code that a request gets (RFC 8656 section 19).
            pub(super) const fn code(self) -> u16 {
                match self { $(Self::$name => $code,)* }
            }

            /// The metric label, which is also the reason phrase.
            pub(crate) const fn label(self) -> &'static str {
                match self { $(Self::$name => $label,)* }
            }
        }
    };
}

refusals! {
    Malformed 400 "malformed" "Unreadable, or a required attribute is missing."
    UnknownAttribute 420 "unknown_attribute" "A comprehension-required attribute is unknown."
    Username 400 "username" "The username is not of the form `expiry:participant`."
    Password 401 "password" "The message integrity is wrong."
    Expired 401 "expired" "The credentials are too old for a new allocation."
    StaleNonce 438 "stale_nonce" "The nonce is too old, or another client's."
    WrongCredentials 441 "wrong_credentials" "The allocation is another participant's."
    AllocationMismatch 437 "allocation_mismatch" "No allocation, or a second one."
    Transport 442 "transport" "The relayed transport is not UDP."
    Family 440 "address_family" "The node has no address of the requested family."
    PeerFamily 443 "peer_address_family" "The peer's address family is not the allocation's."
    Peer 403 "peer" "The peer is no media port of the cluster, or is denied."
    Permission 403 "permission" "The client has no permission for the peer."
    Channel 400 "channel" "The channel is invalid, unbound, or bound otherwise."
    ParticipantQuota 486 "participant_quota" "The participant has too many allocations."
    NodeQuota 508 "node_quota" "The node has too many allocations."
    Capacity 508 "capacity" "No relay port, connection, permission or channel is left."
    QueueFull 508 "queue_full" "A queue or socket did not take a packet."
    Handshake 400 "handshake" "A connection failed or timed out before its protocol was known."
    Protocol 400 "protocol" "A connection's protocol is unknown, or its handler declined."
}
