//! What clients say about files: headers of uploads and downloads, and links. And what stores say
//! about them: listings.

use axum::http::{HeaderMap, HeaderName, HeaderValue};
use im_core::links::{Links, address_in};
use platform_auth::secret::Secrets;
use platform_files::{
    RangeRequest,
    tus::{Chunk, Creation},
};
use proto::time::LogTime;
use state_chat::files::{Address, FileId, Thumbnail};

const FILE_BYTES: u64 = 1_000;
const ANY: Address = Address::original(FileId([7; 16]));

/// Lines of `name:value`, as a request of tus and as one for a download.
///
/// # Panics
/// A name keeps a folder or a control character, or a range lies outside the file.
pub fn headers(data: &[u8]) {
    let header = |line: &[u8]| {
        let (name, value) = line.split_at(line.iter().position(|byte| *byte == b':')?);
        Some((HeaderName::from_bytes(name).ok()?, HeaderValue::from_bytes(value.get(1..)?).ok()?))
    };
    let headers: HeaderMap =
        data.split(|byte| *byte == b'\n').take(100).filter_map(header).collect();
    let _ = Chunk::parse(&headers);
    if let Ok(creation) = Creation::parse(&headers) {
        let name = creation.metadata.file_name();
        assert!(!name.contains(['/', '\\']) && !name.contains(char::is_control), "{name:?}");
    }
    if let Ok(asked) = RangeRequest::conditional(&headers, FILE_BYTES, "\"tag\"") {
        assert!(!asked.range().is_empty() && asked.range().end <= FILE_BYTES, "{asked:?}");
    }
}

/// A text as a link, as a stored thumbnail, and as the name in a link.
///
/// # Panics
/// A link is accepted that was never signed, or one that was is not.
pub fn link(data: &[u8]) {
    let text = String::from_utf8_lossy(data);
    let links = Links::new(Secrets { current: "fuzz".into(), earlier: Vec::new() }, || LogTime(0));
    assert!(links.verify(&text).is_err());
    if let Some(thumbnail) = Thumbnail::parse(&text) {
        assert_eq!(Thumbnail::parse(&thumbnail.to_string()), Some(thumbnail));
    }
    let address = address_in(&text).unwrap_or(ANY);
    let signed = links.sign(address, &text);
    assert_eq!(links.verify(&signed).map(|(address, _)| address), Ok(address));
}

/// A page of a bucket's listing. Entries are only ever taken out of it.
pub fn bucket_listing(data: &[u8]) {
    let xml = String::from_utf8_lossy(data);
    let page = platform_files::ListingPage::filter(&xml);
    assert!(page.xml.len() <= xml.len(), "the page grew");
    assert!(page.skipped_keys.is_empty() || page.xml.len() < xml.len(), "a skipped key stayed");
}
