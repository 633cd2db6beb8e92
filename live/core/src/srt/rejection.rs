//! Rejection codes: SRT's own (draft-sharabayko-srt-01, 4.3), and those of its access control
//! guidelines, which follow HTTP's.

/// Why a caller is not accepted. It learns only the [code](Self::code).
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Rejection {
    /// `SRT_REJ_ROGUE`.
    #[error("the handshake is malformed")]
    Malformed,
    /// `SRT_REJ_VERSION`.
    #[error("the caller's SRT is older than version 1.3")]
    Version,
    /// `SRT_REJ_BADSECRET`.
    #[error("the passphrase is wrong")]
    WrongPassphrase,
    /// `SRT_REJ_UNSECURE`.
    #[error("the caller has no passphrase, but the node requires one")]
    MissingPassphrase,
    /// `SRT_REJ_UNSECURE`.
    #[error("the caller has a passphrase, but the node has none")]
    UnexpectedPassphrase,
    /// `SRT_REJ_MESSAGEAPI`.
    #[error("the caller is in file mode, not in live mode")]
    FileMode,
    /// `SRT_REJ_CONGESTION`.
    #[error("the caller's congestion control is not that of live mode")]
    Congestion,
    /// `SRT_REJ_FILTER`.
    #[error("packet filters, such as FEC, are not supported")]
    Filter,
    /// `SRT_REJ_GROUP`.
    #[error("bonding is not supported")]
    Group,
    /// `SRT_REJ_CRYPTO`.
    #[error("the cipher must be AES-128 or AES-256 in counter mode")]
    Cipher,
    /// `SRT_REJX_BAD_REQUEST`.
    #[error("the stream id must be like #!::r=live/NAME,txSecret=..,txTime=.. or an ingress's key")]
    StreamId,
    /// `SRT_REJX_UNAUTHORIZED`.
    #[error("the signature is missing, wrong or expired")]
    Unauthorized,
    /// `SRT_REJX_OVERLOAD`.
    #[error("a limit is reached")]
    Overloaded,
    /// `SRT_REJX_FORBIDDEN`.
    #[error("the caller may not publish this stream")]
    Forbidden,
    /// `SRT_REJX_BAD_MODE`.
    #[error("streams can be published by SRT, but not played")]
    Playback,
    /// `SRT_REJX_CONFLICT`.
    #[error("another publisher holds this stream")]
    Conflict,
    /// `SRT_REJX_DOWN`.
    #[error("access cannot be checked now")]
    Unavailable,
}

impl Rejection {
    /// The number that libsrt's `srt_getrejectreason` gives the caller.
    #[must_use]
    pub const fn code(self) -> u32 {
        match self {
            Self::Malformed => 4,
            Self::Version => 8,
            Self::WrongPassphrase => 10,
            Self::MissingPassphrase | Self::UnexpectedPassphrase => 11,
            Self::FileMode => 12,
            Self::Congestion => 13,
            Self::Filter => 14,
            Self::Group => 15,
            Self::Cipher => 17,
            Self::StreamId => 1_400,
            Self::Unauthorized => 1_401,
            Self::Overloaded => 1_402,
            Self::Forbidden => 1_403,
            Self::Playback => 1_405,
            Self::Conflict => 1_409,
            Self::Unavailable => 1_503,
        }
    }
}
