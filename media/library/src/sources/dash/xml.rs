//! A bounded tree of XML elements, without namespaces or entities of the document's own. Pure.

use quick_xml::{
    Reader,
    escape::unescape,
    events::{BytesStart, Event},
};

/// An MPD nests about eight elements.
const DEPTH_MAX: usize = 32;
/// Elements and attributes together.
const NODES_MAX: usize = 500_000;
const ATTRIBUTES_MAX: usize = 64;

#[derive(Debug, Default)]
pub(super) struct Element {
    pub(super) name: String,
    pub(super) text: String,
    attributes: Vec<(String, String)>,
    children: Vec<Self>,
}

impl Element {
    /// The root of a document. `None`: it is malformed, or exceeds a bound.
    pub(super) fn parse(document: &str) -> Option<Self> {
        let mut reader = Reader::from_str(document);
        reader.config_mut().expand_empty_elements = true;
        let (mut open, mut nodes) = (Vec::<Self>::new(), 0);
        while open.len() <= DEPTH_MAX && nodes <= NODES_MAX {
            match (reader.read_event().ok()?, open.last_mut()) {
                (Event::Start(start), _) => {
                    let element = Self::new(&start)?;
                    nodes += 1 + element.attributes.len();
                    open.push(element);
                }
                (Event::End(_), _) => {
                    let element = open.pop()?;
                    let Some(parent) = open.last_mut() else { return Some(element) };
                    parent.children.push(element);
                }
                (Event::Text(text), Some(element)) => element.text += &*text,
                (Event::CData(text), Some(element)) => element.text += &*text,
                (Event::GeneralRef(name), Some(element)) => {
                    let reference = format!("&{};", &*name);
                    element.text += &*unescape(&reference).unwrap_or_default();
                }
                (Event::Eof, _) => return None,
                _ => {}
            }
        }
        None
    }

    fn new(start: &BytesStart<'_>) -> Option<Self> {
        let mut element = Self { name: start.local_name().as_ref().to_owned(), ..Self::default() };
        for attribute in start.attributes().take(ATTRIBUTES_MAX) {
            let attribute = attribute.ok()?;
            let written = &attribute.value;
            // Manifests written by hand have bare ampersands in their URLs.
            let value = unescape(written).unwrap_or_else(|_| written.clone()).into_owned();
            element.attributes.push((attribute.key.local_name().as_ref().to_owned(), value));
        }
        Some(element)
    }

    pub(super) fn attribute(&self, name: &str) -> Option<&str> {
        self.attributes.iter().find(|(key, _)| key == name).map(|(_, value)| value.trim())
    }

    pub(super) fn all(&self, name: &'static str) -> impl Iterator<Item = &Self> {
        self.children.iter().filter(move |child| child.name == name)
    }

    pub(super) fn child(&self, name: &'static str) -> Option<&Self> {
        self.all(name).next()
    }
}
