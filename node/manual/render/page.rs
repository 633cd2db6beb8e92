//! One page: its Markdown as HTML with anchors, and its text in sections for the search.

use std::collections::BTreeSet;

use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd, html::push_html};

use super::{
    escaped,
    links::{Destination, Links},
};

/// The pages on which each item or row defines a name, and which word of it that name is. A
/// definition has an anchor, and the search finds it by itself.
const DEFINING_PAGES: [(&str, usize); 3] = [
    ("docs/reference/keys.md", 0),
    ("docs/reference/metrics.md", 0),
    ("docs/reference/errors.md", 1),
];

/// The page on which each item names a symptom, and links to its remedy. It lies in the book's
/// root, so its links are addresses.
const SYMPTOMS_PAGE: &str = "docs/troubleshooting.md";

pub(super) struct Page {
    pub(super) title: String,
    pub(super) html: String,
    pub(super) sections: Vec<Section>,
    /// The addresses of remedies, each with the words by which the search should find it too.
    pub(super) symptoms: Vec<(String, String)>,
}

/// The text below a heading, or a definition.
pub(super) struct Section {
    pub(super) anchor: String,
    pub(super) heading: String,
    pub(super) text: String,
}

impl Page {
    /// Renders the Markdown file at `path`.
    pub(super) fn render(path: &str, markdown: &str, links: &mut Links) -> Self {
        let events: Vec<Event<'_>> = Parser::new_ext(markdown, Options::ENABLE_TABLES).collect();
        let mut rewriter = Rewriter::new(path, links);
        let mut rest = events.as_slice();
        while let Some((event, following)) = rest.split_first() {
            rewriter.rewrite(event, following);
            rest = following;
        }

        let mut html = String::new();
        push_html(&mut html, rewriter.output.into_iter());
        // What scrolls sideways on a phone must be able to take the keyboard's focus.
        let html = html
            .replace("<pre>", "<pre tabindex=\"0\">")
            .replace("<table>", "<table tabindex=\"0\">")
            .replace("<th></th>", "<td></td>");

        let sections = rewriter.sections;
        let title = sections.first().map_or(path, |first| &first.heading).to_owned();
        Self { title, html, sections, symptoms: rewriter.symptoms }
    }

    /// What a browser gets for an address without a page. It lies one folder below the root.
    pub(super) fn not_found() -> Self {
        let title = "Page not found".to_owned();
        let html = format!(
            "<h1>{title}</h1>\n<p>The manual has no page at this address. Try the search, or the \
             <a href=\"../summary.html\">contents</a>.</p>\n"
        );
        Self { title, html, sections: Vec::new(), symptoms: Vec::new() }
    }

    /// A page that shows a file as it is.
    pub(super) fn listing(path: &str, text: &str) -> Self {
        let heading = escaped(path);
        let code = escaped(text);
        let html = format!("<h1>{heading}</h1>\n<pre tabindex=\"0\"><code>{code}</code></pre>\n");
        Self { title: path.to_owned(), html, sections: Vec::new(), symptoms: Vec::new() }
    }
}

/// Turns the events of a Markdown file into those of its page in the book.
struct Rewriter<'a> {
    path: &'a str,
    links: &'a mut Links,
    output: Vec<Event<'a>>,
    sections: Vec<Section>,
    symptoms: Vec<(String, String)>,
    anchors: BTreeSet<String>,
    /// The text of the present item, if it names a symptom.
    symptom: Option<String>,
    /// What stands after the present link's text, if the book cannot follow that link.
    source_note: Option<String>,
}

impl<'a> Rewriter<'a> {
    fn new(path: &'a str, links: &'a mut Links) -> Self {
        Self {
            path,
            links,
            output: Vec::new(),
            sections: Vec::new(),
            symptoms: Vec::new(),
            anchors: BTreeSet::new(),
            symptom: None,
            source_note: None,
        }
    }

    fn rewrite(&mut self, event: &Event<'a>, following: &[Event<'a>]) {
        if let Some(section) = self.sections.last_mut() {
            section.text.push_str(plain_text(event));
        }

        let rewritten = match event {
            Event::Start(tag) => self.open(tag.clone(), following),
            Event::End(TagEnd::Heading(level)) => {
                let anchor = self.sections.last_mut().map(|section| {
                    section.text.clear();
                    escaped(&section.anchor)
                });
                let anchor = anchor.unwrap_or_default();
                raw(format!(
                    "<a class=\"permalink\" href=\"#{anchor}\" \
                     aria-label=\"Link to this section\"></a></{level}>\n"
                ))
            }
            Event::End(TagEnd::Item) => {
                self.symptom = None;
                event.clone()
            }
            Event::End(TagEnd::Link) => self.source_note.take().map_or_else(|| event.clone(), raw),
            Event::Html(html) if html.starts_with("<!--") => return,
            // The pages use no HTML, so this is a placeholder such as <NAME>.
            Event::Html(text) | Event::InlineHtml(text) => Event::Text(text.clone()),
            _ => event.clone(),
        };
        self.output.push(rewritten);
    }

    fn open(&mut self, mut tag: Tag<'a>, following: &[Event<'a>]) -> Event<'a> {
        let end = tag.to_end();
        let inner_text = || -> String {
            let inner = following.iter().take_while(|event| **event != Event::End(end));
            inner.map(plain_text).collect()
        };

        match &mut tag {
            Tag::Heading { id, .. } => {
                let heading = inner_text();
                *id = Some(self.begin_section(&slug(&heading), &heading).into());
            }
            Tag::Item if self.path == SYMPTOMS_PAGE => self.symptom = Some(inner_text()),
            Tag::Item | Tag::TableRow => {
                if let Some(name) = self.defined_name(inner_text) {
                    let element = if end == TagEnd::Item { "li" } else { "tr" };
                    let anchor = escaped(&self.begin_section(&name, &name));
                    return raw(format!("<{element} id=\"{anchor}\">"));
                }
            }
            Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. } => {
                match self.links.follow(self.path, dest_url) {
                    Destination::Href(href) => {
                        self.symptoms.extend(self.symptom.clone().map(|text| (href.clone(), text)));
                        *dest_url = href.into();
                    }
                    Destination::Source(path) => {
                        self.source_note = Some(source_note(&path, &inner_text()));
                        return raw(String::new());
                    }
                }
            }
            _ => {}
        }
        Event::Start(tag)
    }

    /// The key, metric or error that an item or row with this text defines.
    fn defined_name(&self, text: impl Fn() -> String) -> Option<String> {
        let (_, position) = DEFINING_PAGES.iter().find(|(path, _)| *path == self.path)?;
        let text = text();
        let word = text.split_whitespace().nth(*position)?;
        word.split(['{', ':']).next().map(str::to_owned)
    }

    /// Returns the section's anchor. One that the page has already gets a number, as on GitHub.
    fn begin_section(&mut self, name: &str, heading: &str) -> String {
        let mut anchor = name.to_owned();
        let mut number = 0;
        while !self.anchors.insert(anchor.clone()) {
            number += 1;
            anchor = format!("{name}-{number}");
        }

        let heading = heading.to_owned();
        self.sections.push(Section { anchor: anchor.clone(), heading, text: String::new() });
        anchor
    }
}

fn raw<'e>(html: String) -> Event<'e> {
    Event::InlineHtml(html.into())
}

fn plain_text<'e>(event: &'e Event<'_>) -> &'e str {
    match event {
        Event::Text(text) | Event::Code(text) | Event::InlineHtml(text) => text,
        Event::SoftBreak
        | Event::HardBreak
        | Event::Start(Tag::List(_))
        | Event::End(TagEnd::Paragraph | TagEnd::Item | TagEnd::TableCell | TagEnd::CodeBlock) => {
            " "
        }
        _ => "",
    }
}

/// A heading's anchor, as GitHub makes it, so that one link serves there and here.
fn slug(heading: &str) -> String {
    let words = heading.trim().to_lowercase().replace(' ', "-");
    words.replace(|letter: char| !letter.is_alphanumeric() && !"-_".contains(letter), "")
}

fn source_note(path: &str, link_text: &str) -> String {
    let is_named = link_text.trim_end_matches('/') == path;
    let name = if is_named { String::new() } else { format!("<code>{}</code> ", escaped(path)) };
    format!(" <span class=\"source\">({name}in Stoa's source)</span>")
}
