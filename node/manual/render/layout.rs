//! What surrounds a page: the contents beside it, and the links to its neighbours below it.

use super::{
    contents::{Chapter, Contents, Part},
    escaped,
    links::{address, href_of_url, is_url, root_of},
    page::Page,
};

pub(super) struct Layout<'a> {
    /// `assets/page.html`.
    pub(super) template: String,
    pub(super) contents: &'a Contents,
}

impl Layout<'_> {
    /// The whole document of the page at the address `here`.
    pub(super) fn wrap(&self, here: &str, page: &Page) -> String {
        let parts: String = self.contents.parts.iter().map(|part| part_list(part, here)).collect();

        // The text comes last, because its examples may have braces too.
        self.template
            .replace("{{root}}", &root_of(here))
            .replace("{{title}}", &escaped(&page.title))
            .replace("{{contents}}", &parts)
            .replace("{{neighbours}}", &self.neighbours(here))
            .replace("{{text}}", &page.html)
    }

    fn neighbours(&self, here: &str) -> String {
        let pages: Vec<&Chapter> = self.contents.pages().collect();
        let Some(position) = pages.iter().position(|page| address(&page.path) == here) else {
            return String::new();
        };

        let link = |position: Option<usize>, relation: &str, label: &str| {
            let chapter = pages.get(position?)?;
            let href = href(chapter, here);
            let title = escaped(&chapter.title);
            Some(format!(
                "<a rel=\"{relation}\" href=\"{href}\"><small>{label}</small> {title}</a>"
            ))
        };
        let previous = link(position.checked_sub(1), "prev", "Previous");
        let next = link(Some(position + 1), "next", "Next");
        previous.into_iter().chain(next).collect()
    }
}

/// A part with its chapters, which are hidden unless the page is one of them.
fn part_list(part: &Part, here: &str) -> String {
    let mut open = "";
    let mut items = String::new();

    for chapter in &part.chapters {
        let mut current = "";
        if address(&chapter.path) == here {
            open = " open";
            current = " aria-current=\"page\"";
        }
        let href = href(chapter, here);
        items += &format!("<li><a href=\"{href}\"{current}>{}</a></li>", escaped(&chapter.title));
    }
    format!(
        "<details{open}><summary>{}</summary><ul>{items}</ul></details>\n",
        escaped(&part.title)
    )
}

fn href(chapter: &Chapter, here: &str) -> String {
    let root = root_of(here);
    if is_url(&chapter.path) {
        href_of_url(&root, &chapter.path)
    } else {
        root + &address(&chapter.path)
    }
}
