//! What a message holds.

use crate::{Error, pb, pb::content::Kind};

/// What a message holds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Content {
    /// Words. Their message may have `attachments`, and then they may be empty.
    Text {
        /// The words.
        text: String,
    },
    /// An image.
    Image {
        /// The original.
        file: Attachment,
        /// Its size and thumbnails.
        preview: Preview,
    },
    /// A voice message.
    Voice {
        /// The recording.
        file: Attachment,
        /// Its length.
        duration_ms: u32,
    },
    /// A video.
    Video {
        /// The original.
        file: Attachment,
        /// Its size and thumbnails.
        preview: Preview,
        /// Its length.
        duration_ms: u32,
    },
    /// Any other file, or one that is still being uploaded.
    File {
        /// The file.
        file: Attachment,
    },
    /// A place.
    Location {
        /// Degrees north, in millionths.
        latitude_e6: i32,
        /// Degrees east, in millionths.
        longitude_e6: i32,
        /// What it is called.
        title: String,
    },
    /// Content that the application defines.
    Custom {
        /// What the application calls it.
        kind: String,
        /// The application's bytes.
        data: Vec<u8>,
        /// What to show where the kind is not known.
        summary: String,
    },
    /// Several messages that are forwarded as one.
    Merged {
        /// The heading.
        title: String,
        /// The messages, in order.
        items: Vec<MergedItem>,
    },
    /// The server's notice of an event in a group.
    Notice {
        /// Such as `joined` or `renamed`; `Tip` in the schema lists them.
        kind: String,
        /// The acting user; empty for the back end.
        by: String,
        /// The first of the affected users.
        users: Vec<String>,
        /// How many were affected in all.
        count: u32,
        /// The new name or role.
        value: String,
        /// Whether a setting was switched on.
        on: bool,
    },
    /// The message was recalled.
    Recalled {
        /// By whom; empty for the back end.
        by: String,
    },
    /// A kind that this version does not know.
    Unknown,
}

/// A file in a message.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Attachment {
    /// The id of an uploaded file; empty for a file elsewhere.
    pub id: String,
    /// Its address. That of an uploaded file is relative to the server, and expires.
    pub url: String,
    /// Its name, as the sender gave it. It is not safe as a path.
    pub name: String,
    /// Its media type.
    pub mime: String,
    /// Its size.
    pub bytes: u64,
    /// A hash of it; may be empty.
    pub digest: String,
}

/// How an image or a video looks before it is loaded.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Preview {
    /// In pixels.
    pub width: u32,
    /// In pixels.
    pub height: u32,
    /// The address of a version of at most 320 pixels a side; may be empty.
    pub thumbnail: String,
    /// The address of a version of at most 1280 pixels a side; may be empty.
    pub large_thumbnail: String,
    /// A placeholder (blurha.sh); may be empty.
    pub blurhash: String,
    /// Whether the thumbnails show only the first of an image's frames.
    pub animated: bool,
}

/// A message inside a merged one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MergedItem {
    /// Its sender, as shown.
    pub sender: String,
    /// When it was sent.
    pub at: u64,
    /// Its content as words.
    pub text: String,
}

impl Content {
    /// The images, videos and other files that come with a text.
    #[must_use]
    pub fn attachments_of(content: Option<&pb::Content>) -> Vec<Self> {
        let Some(Kind::Text(text)) = content.and_then(|content| content.kind.as_ref()) else {
            return Vec::new();
        };

        let content_of = |attachment: &pb::Attachment| match attachment.kind.clone() {
            Some(pb::attachment::Kind::Image(image)) => Kind::Image(image).into(),
            Some(pb::attachment::Kind::Video(video)) => Kind::Video(video).into(),
            Some(pb::attachment::Kind::File(file)) => Kind::File(file).into(),
            None => Self::Unknown,
        };
        text.attachments.iter().map(content_of).collect()
    }

    /// An uploaded file as a text's attachment. A recording goes as a plain file.
    #[must_use]
    pub fn attachment_from(content: pb::Content) -> pb::Attachment {
        let kind = content.kind.and_then(|kind| match kind {
            Kind::Image(image) => Some(pb::attachment::Kind::Image(image)),
            Kind::Video(video) => Some(pb::attachment::Kind::Video(video)),
            Kind::File(pb::FileContent { file }) | Kind::Voice(pb::Voice { file, .. }) => {
                Some(pb::attachment::Kind::File(pb::FileContent { file }))
            }
            _ => None,
        });
        pb::Attachment { kind }
    }

    /// Its wire form, with the files that come with it. Only a text has such.
    pub(crate) fn with_attachments(self, attachments: Vec<Self>) -> Result<pb::Content, Error> {
        let mut content = pb::Content::try_from(self)?;
        if let Some(Kind::Text(text)) = &mut content.kind {
            for attachment in attachments {
                text.attachments.push(Self::attachment_from(attachment.try_into()?));
            }
        }
        Ok(content)
    }

    /// Its words, title or file name: what a list shows of it, and what search finds.
    #[must_use]
    pub fn plain_text(&self) -> String {
        match self {
            Self::Text { text } | Self::Location { title: text, .. } => text.clone(),
            Self::Custom { summary, .. } => summary.clone(),
            Self::Image { file, .. }
            | Self::Voice { file, .. }
            | Self::Video { file, .. }
            | Self::File { file } => file.name.clone(),
            Self::Merged { title, items } => {
                let texts = items.iter().map(|item| item.text.as_str());
                std::iter::once(title.as_str()).chain(texts).collect::<Vec<_>>().join("\n")
            }
            Self::Notice { .. } | Self::Recalled { .. } | Self::Unknown => String::new(),
        }
    }

    /// Its file, if it has one.
    #[must_use]
    pub const fn attachment(&self) -> Option<&Attachment> {
        match self {
            Self::Image { file, .. }
            | Self::Voice { file, .. }
            | Self::Video { file, .. }
            | Self::File { file } => Some(file),
            Self::Text { .. }
            | Self::Location { .. }
            | Self::Custom { .. }
            | Self::Merged { .. }
            | Self::Notice { .. }
            | Self::Recalled { .. }
            | Self::Unknown => None,
        }
    }
}

impl From<Option<pb::Content>> for Content {
    fn from(content: Option<pb::Content>) -> Self {
        content.and_then(|content| content.kind).map_or(Self::Unknown, Self::from)
    }
}

impl From<Kind> for Content {
    fn from(kind: Kind) -> Self {
        let attachment = |file: Option<pb::File>| Attachment::from(file.unwrap_or_default());
        match kind {
            Kind::Text(pb::Text { text, .. }) => Self::Text { text },
            Kind::Image(image) => {
                let pb::Image { width, height, thumbnail, large_thumbnail, blurhash, .. } = image;
                let animated = image.animated;
                let preview =
                    Preview { width, height, thumbnail, large_thumbnail, blurhash, animated };
                Self::Image { file: attachment(image.file), preview }
            }
            Kind::Voice(pb::Voice { file, duration_ms }) => {
                Self::Voice { file: attachment(file), duration_ms }
            }
            Kind::Video(video) => {
                let pb::Video { width, height, thumbnail, large_thumbnail, blurhash, .. } = video;
                let animated = false;
                let preview =
                    Preview { width, height, thumbnail, large_thumbnail, blurhash, animated };
                Self::Video {
                    file: attachment(video.file),
                    preview,
                    duration_ms: video.duration_ms,
                }
            }
            Kind::File(pb::FileContent { file }) => Self::File { file: attachment(file) },
            Kind::Location(pb::Location { latitude_e6, longitude_e6, title }) => {
                Self::Location { latitude_e6, longitude_e6, title }
            }
            Kind::Custom(pb::Custom { kind, data, summary, is_text: _ }) => {
                Self::Custom { kind, data: data.into(), summary }
            }
            Kind::Merged(pb::Merged { title, items }) => {
                let item = |pb::MergedItem { sender, at, text }| MergedItem { sender, at, text };
                Self::Merged { title, items: items.into_iter().map(item).collect() }
            }
            Kind::Tip(pb::Tip { kind, by, users, count, value, on }) => {
                Self::Notice { kind, by, users, count, value, on }
            }
        }
    }
}

impl TryFrom<Content> for pb::Content {
    type Error = Error;

    fn try_from(content: Content) -> Result<Self, Error> {
        let kind = match content {
            Content::Text { text } => Kind::Text(pb::Text { text, attachments: Vec::new() }),
            Content::Image { file, preview } => Kind::Image(pb::Image {
                file: Some(file.into()),
                width: preview.width,
                height: preview.height,
                thumbnail: preview.thumbnail,
                large_thumbnail: preview.large_thumbnail,
                blurhash: preview.blurhash,
                animated: preview.animated,
            }),
            Content::Voice { file, duration_ms } => {
                Kind::Voice(pb::Voice { file: Some(file.into()), duration_ms })
            }
            Content::Video { file, preview, duration_ms } => Kind::Video(pb::Video {
                file: Some(file.into()),
                width: preview.width,
                height: preview.height,
                thumbnail: preview.thumbnail,
                large_thumbnail: preview.large_thumbnail,
                blurhash: preview.blurhash,
                duration_ms,
            }),
            Content::File { file } => Kind::File(pb::FileContent { file: Some(file.into()) }),
            Content::Location { latitude_e6, longitude_e6, title } => {
                Kind::Location(pb::Location { latitude_e6, longitude_e6, title })
            }
            Content::Custom { kind, data, summary } => {
                Kind::Custom(pb::Custom { kind, data: data.into(), summary, is_text: false })
            }
            Content::Merged { title, items } => {
                let item = |MergedItem { sender, at, text }| pb::MergedItem { sender, at, text };
                Kind::Merged(pb::Merged { title, items: items.into_iter().map(item).collect() })
            }
            Content::Notice { .. } | Content::Recalled { .. } | Content::Unknown => {
                let cause = "a notice, a recalled message or an unknown kind cannot be sent";
                return Err(Error::invalid("content", cause));
            }
        };
        Ok(Self { kind: Some(kind) })
    }
}

impl From<pb::File> for Attachment {
    fn from(pb::File { url, name, mime, bytes, digest, id }: pb::File) -> Self {
        Self { id, url, name, mime, bytes, digest }
    }
}

impl From<Attachment> for pb::File {
    fn from(Attachment { id, url, name, mime, bytes, digest }: Attachment) -> Self {
        Self { url, name, mime, bytes, digest, id }
    }
}
