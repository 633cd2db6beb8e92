//! Message content validation.

use proto::im::{
    Reject,
    reject::{LimitKind, Part},
};

use crate::{
    check,
    model::{
        Body, Content, MessageOptions,
        limit::{
            ATTACHMENTS_MAX, CONTENT_BYTES_MAX, MENTIONS_MAX, MERGED_BYTES_MAX, MERGED_MAX,
            MESSAGE_DATA_BYTES_MAX, TTL_MAX,
        },
        message::{File, Preview},
    },
};

/// Refuses content that is empty, too large, or reserved for the system.
pub(crate) fn check(content: &Content) -> Result<(), Reject> {
    let limit = match content {
        Content::Merged { .. } => MERGED_BYTES_MAX,
        _ => CONTENT_BYTES_MAX,
    };
    check::filled(Part::Content, bytes(content), limit)?;
    check::at_most(LimitKind::Attachments, content.attachments().len(), ATTACHMENTS_MAX)?;
    if content.files().any(|(file, _)| file.url.is_empty()) {
        return Err(Reject::ContentInvalid);
    }

    let is_valid = match content {
        Content::Text { .. }
        | Content::Image { .. }
        | Content::Voice { .. }
        | Content::Video { .. }
        | Content::File { .. } => true,
        Content::TextWithFiles { attachments, .. } => !attachments.is_empty(),
        Content::Location { latitude_e6, longitude_e6, .. } => {
            latitude_e6.unsigned_abs() <= 90_000_000 && longitude_e6.unsigned_abs() <= 180_000_000
        }
        Content::Custom { kind, .. } => !kind.is_empty(),
        Content::Merged { items, .. } => !items.is_empty() && items.len() <= MERGED_MAX,
        Content::Tip(_) => false,
    };
    if is_valid { Ok(()) } else { Err(Reject::ContentInvalid) }
}

/// What a message holds after an edit. A text keeps the message's files, unless it names its own
/// or says that it has none.
pub(crate) fn edited(before: &Body, new: &Content) -> Content {
    match (new, before) {
        (Content::TextWithFiles { text, attachments }, _) if attachments.is_empty() => {
            Content::Text { text: text.clone() }
        }
        (_, Body::Content(before)) => new.clone().replacing(before),
        (_, Body::Gone { .. }) => new.clone(),
    }
}

/// Refuses options that are too large.
pub(crate) fn check_options(options: &MessageOptions) -> Result<(), Reject> {
    check::within(Part::Data, options.data.len(), MESSAGE_DATA_BYTES_MAX)?;
    check::at_most(LimitKind::Mentions, options.mentions.users.len(), MENTIONS_MAX)?;
    match options.ttl {
        Some(ttl) if ttl.is_zero() || ttl > TTL_MAX => {
            let seconds =
                |time: core::time::Duration| usize::try_from(time.as_secs()).unwrap_or(usize::MAX);
            let (bytes, limit) = (seconds(ttl), seconds(TTL_MAX));
            Err(Reject::Length { part: Part::Ttl, bytes, limit })
        }
        Some(_) | None => Ok(()),
    }
}

/// How large a content is: its texts and bytes, numbers not counted.
fn bytes(content: &Content) -> usize {
    let of_files =
        content.files().map(|(file, preview)| of_file(file) + preview.map_or(0, of_preview));
    let of_words = match content {
        Content::Text { text } | Content::TextWithFiles { text, .. } => text.len(),
        Content::Image { .. }
        | Content::Voice { .. }
        | Content::Video { .. }
        | Content::File { .. } => 0,
        // A location without a title is not empty.
        Content::Location { title, .. } => title.len() + 1,
        Content::Custom { kind, data, summary } => kind.len() + data.len() + summary.len(),
        Content::Merged { title, items } => {
            let of_items = items.iter().map(|item| item.sender.len() + item.text.len());
            title.len() + of_items.sum::<usize>()
        }
        Content::Tip(_) => 1,
    };
    of_words + of_files.sum::<usize>()
}

const fn of_file(file: &File) -> usize {
    file.url.len() + file.name.len() + file.mime.len() + file.digest.len()
}

const fn of_preview(preview: &Preview) -> usize {
    preview.thumbnail.len()
}
