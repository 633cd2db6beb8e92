//! From Markdown to the files of the book.
//!
//! A missing page or a broken link does not fail the build of the program. The link stays as it
//! is, and the crate's tests report it.

mod contents;
mod layout;
mod links;
mod page;

use std::{
    collections::BTreeMap,
    fs, io,
    path::{Path, PathBuf},
};

use serde_json::{Value, json};

use self::{
    contents::{CONTENTS, Contents},
    layout::Layout,
    links::{Links, address},
    page::Page,
};

/// The files that are copied: their addresses in the book, and their paths in the repository.
const ASSETS: [(&str, &str); 5] = [
    ("book.css", "node/manual/assets/book.css"),
    ("book.js", "node/manual/assets/book.js"),
    ("search.js", "node/manual/bundle/search.js"),
    ("licences.txt", "node/manual/bundle/licences.txt"),
    ("icon.svg", "web/src/icon.svg"),
];

/// The gateway asks for this address when it has found no page.
const NOT_FOUND: &str = "status/404.html";

/// Every file of the book, by its address below `/docs/`.
pub(crate) fn book() -> io::Result<BTreeMap<String, Vec<u8>>> {
    let contents = Contents::parse(&read_text(CONTENTS)?);
    let layout =
        Layout { template: read_text("node/manual/assets/page.html")?, contents: &contents };
    let mut links = Links::new(&contents);
    let mut files: BTreeMap<String, Vec<u8>> = BTreeMap::new();
    let mut searched_pages = Vec::new();
    let mut symptoms = Vec::new();

    for path in contents.pages().map(|chapter| chapter.path.as_str()).chain([CONTENTS]) {
        let markdown = match read_text(path) {
            Ok(markdown) => markdown,
            Err(error) => {
                println!("cargo::warning={CONTENTS} names {error}");
                continue;
            }
        };
        let page = Page::render(path, &markdown, &mut links);
        let address = address(path);
        if path != CONTENTS {
            searched_pages.push(search_entry(&address, contents.part_of(path), &page));
        }
        let html = layout.wrap(&address, &page).into_bytes();
        // A folder shows its first page.
        if let Some((folder, _)) = address.rsplit_once('/') {
            files.entry(format!("{folder}/index.html")).or_insert_with(|| html.clone());
        }
        files.insert(address, html);
        symptoms.extend(page.symptoms);
    }
    files.insert(NOT_FOUND.to_owned(), layout.wrap(NOT_FOUND, &Page::not_found()).into_bytes());

    for (address, path) in links.listings {
        let page = Page::listing(&path, &read_text(&path)?);
        files.insert(address.clone(), layout.wrap(&address, &page).into_bytes());
    }
    let assets = ASSETS.map(|(address, path)| (address.to_owned(), path.to_owned()));
    for (address, path) in links.images.into_iter().chain(assets) {
        files.insert(address, read(&path)?);
    }

    let synonyms = synonym_groups(&read_text("node/manual/synonyms.txt")?);
    let search = json!({ "pages": searched_pages, "symptoms": symptoms, "synonyms": synonyms });
    files.insert("search.json".to_owned(), search.to_string().into_bytes());
    Ok(files)
}

/// Groups of words or phrases that mean the same, from lines that part them by commas.
fn synonym_groups(list: &str) -> Value {
    let rows = list.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    rows.map(|row| row.split(',').map(str::trim).collect::<Value>()).collect()
}

/// A page as the search in `web/src/manual` reads it.
fn search_entry(address: &str, part: &str, page: &Page) -> Value {
    let sections = page.sections.iter().map(|section| {
        let words: Vec<&str> = section.text.split_whitespace().collect();
        json!({ "anchor": section.anchor, "heading": section.heading, "text": words.join(" ") })
    });
    let sections: Vec<Value> = sections.collect();
    json!({ "address": address, "part": part, "title": page.title, "sections": sections })
}

/// Where a file of the repository is. Cargo runs a build script in its crate's folder.
fn in_repository(path: &str) -> PathBuf {
    Path::new("../..").join(path)
}

/// Reads a file of the repository, and has the book made again when it changes.
fn read(path: &str) -> io::Result<Vec<u8>> {
    let file = in_repository(path);
    println!("cargo::rerun-if-changed={}", file.display());
    fs::read(file).map_err(|error| io::Error::new(error.kind(), format!("{path}: {error}")))
}

fn read_text(path: &str) -> io::Result<String> {
    Ok(String::from_utf8_lossy(&read(path)?).into_owned())
}

/// Text for an element, or for an attribute in double quotes.
fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}
