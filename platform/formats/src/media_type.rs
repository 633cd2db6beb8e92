//! The media types that are told apart, and how each is served.

/// What a file is, judged by its first bytes and never by its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MediaType {
    /// JPEG.
    Jpeg,
    /// PNG, also animated.
    Png,
    /// GIF.
    Gif,
    /// WebP.
    Webp,
    /// AVIF.
    Avif,
    /// HEIC and other HEIF images.
    Heic,
    /// MP4 or 3GP with video.
    Mp4,
    /// QuickTime.
    QuickTime,
    /// WebM with video.
    Webm,
    /// MP4 with audio alone.
    M4a,
    /// WebM with audio alone.
    WebmAudio,
    /// Ogg with Opus, Vorbis or FLAC.
    Ogg,
    /// MPEG audio layer 3.
    Mp3,
    /// WAVE.
    Wav,
    /// AAC in ADTS frames, as Android records it.
    Aac,
    /// AMR, narrowband.
    Amr,
    /// AMR, wideband.
    AmrWideband,
    /// Apple's Core Audio Format.
    Caf,
    /// FLAC.
    Flac,
    /// UTF-8 that is neither markup nor a script.
    Text,
    /// Anything else, including HTML, SVG, XML, PDF and scripts.
    Unknown,
}

/// The kind of message that a file fits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// An image.
    Image,
    /// A video.
    Video,
    /// Audio without video.
    Audio,
    /// Anything else.
    Document,
}

impl MediaType {
    /// Every type.
    pub const ALL: [Self; 21] = [
        Self::Jpeg,
        Self::Png,
        Self::Gif,
        Self::Webp,
        Self::Avif,
        Self::Heic,
        Self::Mp4,
        Self::QuickTime,
        Self::Webm,
        Self::M4a,
        Self::WebmAudio,
        Self::Ogg,
        Self::Mp3,
        Self::Wav,
        Self::Aac,
        Self::Amr,
        Self::AmrWideband,
        Self::Caf,
        Self::Flac,
        Self::Text,
        Self::Unknown,
    ];

    /// The value of `Content-Type`.
    pub const fn mime(self) -> &'static str {
        match self {
            Self::Jpeg => "image/jpeg",
            Self::Png => "image/png",
            Self::Gif => "image/gif",
            Self::Webp => "image/webp",
            Self::Avif => "image/avif",
            Self::Heic => "image/heic",
            Self::Mp4 => "video/mp4",
            Self::QuickTime => "video/quicktime",
            Self::Webm => "video/webm",
            Self::M4a => "audio/mp4",
            Self::WebmAudio => "audio/webm",
            Self::Ogg => "audio/ogg",
            Self::Mp3 => "audio/mpeg",
            Self::Wav => "audio/wav",
            Self::Aac => "audio/aac",
            Self::Amr => "audio/amr",
            Self::AmrWideband => "audio/amr-wb",
            Self::Caf => "audio/x-caf",
            Self::Flac => "audio/flac",
            Self::Text => "text/plain; charset=utf-8",
            Self::Unknown => "application/octet-stream",
        }
    }

    /// The inverse of [`Self::mime`]; any other text gives [`Self::Unknown`].
    pub fn from_mime(mime: &str) -> Self {
        Self::ALL.into_iter().find(|known| known.mime() == mime).unwrap_or(Self::Unknown)
    }

    /// Whether a browser may show the file. If not, it is served as an attachment.
    pub const fn is_inline(self) -> bool {
        !matches!(self, Self::Unknown)
    }

    /// The kind of message that such a file fits.
    pub const fn kind(self) -> Kind {
        match self {
            Self::Jpeg | Self::Png | Self::Gif | Self::Webp | Self::Avif | Self::Heic => {
                Kind::Image
            }
            Self::Mp4 | Self::QuickTime | Self::Webm => Kind::Video,
            Self::M4a
            | Self::WebmAudio
            | Self::Ogg
            | Self::Mp3
            | Self::Wav
            | Self::Aac
            | Self::Amr
            | Self::AmrWideband
            | Self::Caf
            | Self::Flac => Kind::Audio,
            Self::Text | Self::Unknown => Kind::Document,
        }
    }
}
