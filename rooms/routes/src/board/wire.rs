//! Conversion between the whiteboard's rows and its REST bodies.

use platform_http::Error;
use platform_protojson::pb;
use state_calls::board::{Board, Element, Kind, Page, Shape};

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

pub(super) fn board(board: Board) -> pb::Board {
    let Board { open, opened_by, page, pages, restricted, drawers } = board;
    let pages = pages.into_iter().map(|Page { id, slide }| pb::BoardPage { id, slide }).collect();
    pb::Board { open, opened_by, page, pages, restricted, drawers }
}

pub(super) fn element(element: Element) -> pb::BoardElement {
    let Element { page, id, author, order, shape } = element;
    let Shape { kind, color, size, points, text } = shape;
    let shape = pb::BoardShape { kind: kind_name(kind).to_owned(), color, size, points, text };
    pb::BoardElement { page, id, author, order, shape: Some(shape) }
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
