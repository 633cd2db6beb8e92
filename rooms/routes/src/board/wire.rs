//! Conversion between the whiteboard's rows and its REST bodies.

use cluster_http::Error;
use platform_http::protojson::pb;
use state_calls::board::{Board, Contents, Document, Element, Kind, Page, PageView, Shape};

const KINDS: [Kind; 7] = [
    Kind::Pen,
    Kind::Highlighter,
    Kind::Line,
    Kind::Arrow,
    Kind::Rectangle,
    Kind::Ellipse,
    Kind::Text,
];

pub(super) fn read_shape(shape: pb::BoardShape) -> Result<Shape, Error> {
    let pb::BoardShape { kind, color, size, points, text } = shape;
    let Some(kind) = KINDS.into_iter().find(|known| kind_name(*known) == kind) else {
        let names = KINDS.map(kind_name).join(", ");
        return Err(Error::field("kind", format!("it is none of {names}")));
    };
    Ok(Shape { kind, color, size, points, text })
}

pub(super) fn board(contents: Contents) -> pb::Board {
    let Contents { board, documents, withheld, view } = contents;
    let Board { open, opened_by, page, pages, restricted, drawers } = board;
    let pages = pages.into_iter().map(|Page { id, slide }| pb::BoardPage { id, slide }).collect();
    let documents = documents.into_iter().map(document).collect();
    let view = view.map(page_view);
    pb::Board { open, opened_by, page, pages, restricted, drawers, documents, withheld, view }
}

pub(super) fn element(element: Element) -> pb::BoardElement {
    let Element { page, id, author, order, shape } = element;
    let Shape { kind, color, size, points, text } = shape;
    let shape = pb::BoardShape { kind: kind_name(kind).to_owned(), color, size, points, text };
    pb::BoardElement { page, id, author, order, shape: Some(shape) }
}

fn document(Document { id, title, pages, handed_out }: Document) -> pb::BoardDocument {
    pb::BoardDocument { id, title, pages, handed_out }
}

fn page_view(PageView { page, x, y, width, height }: PageView) -> pb::BoardView {
    pb::BoardView { page, x, y, width, height }
}

const fn kind_name(kind: Kind) -> &'static str {
    match kind {
        Kind::Pen => "pen",
        Kind::Highlighter => "highlighter",
        Kind::Line => "line",
        Kind::Arrow => "arrow",
        Kind::Rectangle => "rectangle",
        Kind::Ellipse => "ellipse",
        Kind::Text => "text",
    }
}
