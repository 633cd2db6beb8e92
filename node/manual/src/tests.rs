//! Tests of the book that the build has made from the real manual.

use std::{collections::BTreeSet, fs, path::Path};

use serde_json::Value;

use super::{FILES, find};

/// Whether the gateway serves this below `/docs/` itself.
fn is_beside_the_book(path: &str) -> bool {
    let schema = path.strip_prefix("proto/").map(|file| Path::new("../../proto/schema").join(file));
    path == "api" || schema.is_some_and(|file| file.is_file())
}

fn text(path: &str) -> &'static str {
    str::from_utf8(find(path).unwrap_or_else(|| panic!("{path} is missing")).plain).unwrap()
}

/// The values of attributes that begin like `start`. In a page's own text, quotes may be plain but
/// `<` is not, so only what stands inside tags counts.
fn attributes<'h>(html: &'h str, start: &'h str) -> impl Iterator<Item = &'h str> {
    let tags = html.split('<').filter_map(|rest| Some(rest.split_once('>')?.0));
    tags.filter_map(move |tag| Some(tag.split_once(start)?.1.split_once('"')?.0))
}

/// The address that a browser asks for; `None`: it is outside the book.
fn resolve(page: &str, relative: &str) -> Option<String> {
    if relative.is_empty() {
        return Some(page.to_owned());
    }
    let mut segments: Vec<&str> = page.split('/').collect();
    segments.pop();
    for segment in relative.split('/') {
        match segment {
            ".." => drop(segments.pop()?),
            name => segments.push(name),
        }
    }
    Some(segments.join("/"))
}

fn leads_somewhere(page: &str, link: &str) -> bool {
    let (relative, anchor) = link.split_once('#').unwrap_or((link, ""));
    let Some(path) = resolve(page, relative) else { return false };
    let is_file = FILES.iter().any(|file| file.path == path);
    let has_anchor = || anchor.is_empty() || text(&path).contains(&format!(" id=\"{anchor}\""));
    is_beside_the_book(&path) || (is_file && has_anchor())
}

/// The pages that one reaches from `first` by the links with this relation, `first` included.
fn walk(first: &str, relation: &str) -> Vec<String> {
    let start = format!("rel=\"{relation}\" href=\"");
    let step = |page: &String| resolve(page, attributes(text(page), &start).next()?);
    std::iter::successors(Some(first.to_owned()), step).take(FILES.len()).collect()
}

fn markdown_files(folder: &Path) -> Vec<String> {
    let paths = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let files = paths.flat_map(|path| {
        if path.is_dir() { markdown_files(&path) } else { vec![path.display().to_string()] }
    });
    files.filter(|path| path.ends_with(".md")).collect()
}

#[test]
fn every_link_and_picture_leads_to_a_file_and_an_anchor_of_the_book() {
    let mut broken = Vec::new();
    for page in FILES.iter().map(|file| file.path).filter(|path| path.ends_with(".html")) {
        let links = attributes(text(page), " href=\"").filter(|link| !link.contains("://"));
        let links = links.chain(attributes(text(page), " src=\""));
        let dangling = links.filter(|link| !leads_somewhere(page, link));
        broken.extend(dangling.map(|link| format!("{page}: {link}")));
    }
    assert_eq!(broken, Vec::<String>::new());
}

#[test]
fn the_next_pages_lead_once_through_the_whole_manual_and_the_previous_ones_back() {
    let mut forwards = walk("index.html", "next");
    let visited: BTreeSet<&str> = forwards.iter().map(String::as_str).collect();
    assert_eq!(visited.len(), forwards.len(), "the contents have a page twice");

    let is_visited = |path: &str| find(path).is_some_and(|file| visited.contains(file.path));
    let mut lost = markdown_files(Path::new("../../docs"));
    lost.retain(|path| !is_visited(path.trim_start_matches("../../docs/")));
    assert_eq!(lost, ["../../docs/SUMMARY.md"], "all other pages belong in the contents");

    let backwards = walk(forwards.last().unwrap(), "prev");
    forwards.reverse();
    assert_eq!(backwards, forwards);
}

#[test]
fn every_section_of_the_search_has_its_anchor_and_definitions_are_sections() {
    let search: Value = serde_json::from_str(text("search.json")).unwrap();
    let mut links = BTreeSet::new();
    for page in search["pages"].as_array().unwrap() {
        for section in page["sections"].as_array().unwrap() {
            let address = page["address"].as_str().unwrap();
            let link = format!("{address}#{}", section["anchor"].as_str().unwrap());
            assert!(leads_somewhere("index.html", &link), "{link}");
            assert!(links.insert(link), "an anchor is used twice in {address}");
        }
    }

    for definition in [
        "reference/keys.html#room.max_participants",
        "reference/errors.html#RoomFull",
        "reference/metrics.html#stoa_build_info",
        "reference/metrics.html#process_open_fds",
    ] {
        assert!(links.contains(definition), "{definition}");
    }
}

#[test]
fn a_linked_file_of_the_repository_is_shown_and_a_folder_is_named() {
    assert!(text("operating/load-balancers").contains("\"../source/deploy/haproxy.cfg.html\""));
    assert!(text("source/deploy/haproxy.cfg").contains("# HAProxy"));
    assert!(text("guides/call").contains("in Stoa's source)"));
}

#[test]
fn links_to_the_api_reference_stay_on_the_readers_node() {
    let url = "href=\"http://127.0.0.1:7880/docs/";
    let has_url = |path: &&str| path.ends_with(".html") && text(path).contains(url);
    assert_eq!(FILES.iter().map(|file| file.path).find(has_url), None);
}

#[test]
fn a_page_answers_to_its_names_and_nothing_else_does() {
    for name in ["calls/rooms.html", "calls/rooms.md", "calls/rooms"] {
        assert_eq!(find(name).unwrap().path, "calls/rooms.html");
    }
    assert_eq!(find("").unwrap().path, "index.html");
    assert_eq!(text("operating/"), text("operating/install"));
    for name in ["calls", "calls/rooms/", "../Cargo.toml", ".md"] {
        assert!(find(name).is_none(), "{name}");
    }
}
