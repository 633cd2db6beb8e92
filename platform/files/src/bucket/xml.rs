//! Reads single values of a store's answers, whose elements have no attributes and do not nest in
//! themselves. Pure.

/// The contents of all elements of a name. No text can imitate a tag, because its `<` is escaped.
pub(super) fn elements<'a>(xml: &'a str, name: &str) -> Vec<&'a str> {
    let (open, close) = (format!("<{name}>"), format!("</{name}>"));
    let rests = xml.split(open.as_str()).skip(1);
    rests.filter_map(|rest| Some(rest.split_once(close.as_str())?.0)).collect()
}

/// The text of the first element of a name.
pub(super) fn text(xml: &str, name: &str) -> Option<String> {
    let escaped = *elements(xml, name).first()?;
    Some(quick_xml::escape::unescape(escaped).ok()?.into_owned())
}
