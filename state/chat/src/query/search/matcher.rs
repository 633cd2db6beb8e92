//! Which messages a search means. Its terms match as substrings, as `proto` defines it.

use alloc::{string::String, vec::Vec};

use proto::{
    folding::{has_terms, searchable, terms_of, without_marks},
    im::UserId,
};

use crate::model::{Body, Content, Message, message::SystemMessage, query::Search};

/// The words and the sender that a search asks for.
#[derive(Debug)]
pub struct Matcher {
    /// Words and phrases, folded.
    terms: Vec<String>,
    sender: Option<UserId>,
}

impl Matcher {
    pub(super) fn new(search: &Search) -> Self {
        Self { terms: terms_of(&search.words), sender: search.sender.clone() }
    }

    /// The words and phrases, folded and without marks.
    pub fn plain_words(&self) -> impl Iterator<Item = String> {
        self.terms.iter().map(|term| without_marks(term))
    }

    /// The sender, if the search names one.
    #[must_use]
    pub const fn sender(&self) -> Option<&UserId> {
        self.sender.as_ref()
    }

    /// Whether a message has the sender and all of the words.
    #[must_use]
    pub fn matches(&self, message: &Message) -> bool {
        let Body::Content(content) = &message.body else { return false };
        let has_sender = self.sender.is_none() || message.sender == self.sender;
        has_sender && has_terms(&text(content), &self.terms)
    }
}

/// What an index is made of: the searchable text of a content, folded and without accents. It
/// contains each of [`Matcher::plain_words`] if the message matches.
#[must_use]
pub fn plain_text(content: &Content) -> String {
    let text = searchable(&text(content));
    if text.is_ascii() { text } else { without_marks(&text) }
}

/// The searchable text of a content.
fn text(content: &Content) -> String {
    let mut text = String::new();
    let mut add = |part: &str| {
        text.push_str(part);
        text.push('\n');
    };
    match content {
        Content::Text { text } | Content::TextWithFiles { text, .. } => add(text),
        Content::Location { title, .. } => add(title),
        Content::Custom { summary, .. } => add(summary),
        Content::Merged { title, items } => {
            add(title);
            items.iter().for_each(|item| add(&item.text));
        }
        Content::Tip(SystemMessage::Renamed { name, .. }) => add(name),
        Content::Image { .. }
        | Content::Voice { .. }
        | Content::Video { .. }
        | Content::File { .. }
        | Content::Tip(_) => {}
    }
    content.files().for_each(|(file, _)| add(&file.name));
    text
}
