//! The whiteboard of a room: documents, pages and what is drawn on them. It ends with the room,
//! unless an account owns that.
//!
//! The log orders all changes, and each raises the board's version by one. Participants get every
//! change with its version, so they notice a gap and read the board again.
//!
//! Codemap: `model` rows and commands; `rows` tables and announcements; `checks` rights and limits;
//! `shares` those of a meeting; `lasting` the boards of owned rooms; `drawing` elements; `outline`
//! what guests get; `documents`; `view` the part of a page that is presented; `breakouts` what they
//! inherit; this file settings and single pages.

mod breakouts;
mod checks;
mod documents;
mod drawing;
mod lasting;
mod model;
mod outline;
mod rows;
mod shares;
#[cfg(test)]
mod tests;
mod view;

use alloc::{format, string::String};

use proto::{
    error::{ErrorCode, NodeError},
    id::RoomName,
    level::Rule,
    room::{self, event::EventKind},
};
use state_machine::{Domain, Growth, Transaction, blobs};

pub(crate) use self::lasting::check_fits_account;
use self::rows::{BOARDS, LEDGERS};
pub use self::{
    checks::{
        AUTHOR_BYTES_MAX, BOARD_BYTES_MAX, DRAWERS_MAX, HOST_RESERVE_BYTES, ID_BYTES_MAX,
        PAGES_MAX, POINTS_MAX, TEXT_BYTES_MAX, check_page_fits, check_reader, withheld_page,
    },
    documents::{TITLE_BYTES_MAX, UPLOADED_SLIDES_MAX, check_upload_fits},
    lasting::{ACCOUNT_ELEMENT_BYTES_MAX, ACCOUNT_SLIDE_BYTES_MAX},
    model::{
        Actor, Board, BoardAction, BoardCommand, Contents, Document, DocumentAction, Element, Kind,
        Page, PageView, Shape, Update,
    },
    outline::Outline,
    rows::{elements, of_room, version},
    shares::{
        MEETING_ELEMENT_BYTES_MAX, MEETING_SLIDE_BYTES_MAX, MEETING_SLIDES_MAX, check_slide_fits,
    },
};

/// The domain of whiteboards.
pub struct Boards;

impl Domain for Boards {
    const TAG: u8 = 28;
    const TRACE_NAME: &'static str = "state::board::Boards";
    type Command = BoardCommand;
    /// The version of the board after the command.
    type Output = u32;
    type Reject = NodeError;
    type Event = ();

    fn apply(tx: &mut Transaction<'_>, command: BoardCommand) -> Result<u32, NodeError> {
        let BoardCommand { room, actor, action } = command;
        if tx.state().rooms.room(&room).is_none() {
            return Err(room::Reject::RoomNotFound { room }.into());
        }
        checks::check_identity("identity", &actor.identity)?;

        match action {
            BoardAction::Update(change) => update(tx, &room, &actor, change),
            BoardAction::SetPage(page) => set_page(tx, &room, &actor, page),
            BoardAction::SetPageWithinShare(page) => {
                let bytes = blobs::require(tx, &page.slide)?.bytes;
                check_slide_fits(tx.state(), tx, &room, &page.id, bytes)?;
                set_page(tx, &room, &actor, page)
            }
            BoardAction::RemovePage { page } => remove_page(tx, &room, &actor, &page),
            BoardAction::Draw { page, id, shape } => {
                drawing::draw(tx, &room, &actor, page, id, shape)
            }
            BoardAction::Erase { page, id } => drawing::erase(tx, &room, &actor, &page, &id),
            BoardAction::Clear { page } => clear_page(tx, &room, &actor, &page),
            BoardAction::Document { id, action } => documents::apply(tx, &room, &actor, id, action),
            BoardAction::RemoveAllPages => documents::remove_all(tx, &room, &actor),
            BoardAction::SetView(view) => view::set(tx, &room, &actor, &view),
        }?;
        Ok(version(tx, &room))
    }

    fn follow(tx: &mut Transaction<'_>, events: &[room::RoomEvent]) {
        if !tx.level.has(Rule::Whiteboards) {
            return;
        }

        for event in events {
            match &event.kind {
                EventKind::RoomOpened(_) => breakouts::follow_opening(tx, &event.room),
                EventKind::RoomClosed(..) if tx.state().is_owned(&event.room) => {
                    lasting::end_meeting(tx, &event.room);
                }
                EventKind::RoomClosed(..) => delete(tx, &event.room),
                EventKind::TrackUnpublished(..) | EventKind::ParticipantLeft(..) => {
                    drawing::forget_ended_screens(tx, &event.room);
                }
                _ => {}
            }
        }
    }
}

impl Growth for BoardCommand {
    fn adds_data(&self) -> bool {
        match &self.action {
            BoardAction::SetPage(_)
            | BoardAction::SetPageWithinShare(_)
            | BoardAction::Draw { .. } => true,
            BoardAction::Document { action, .. } => matches!(action, DocumentAction::Upload { .. }),
            BoardAction::Update(_)
            | BoardAction::RemovePage { .. }
            | BoardAction::Erase { .. }
            | BoardAction::Clear { .. }
            | BoardAction::RemoveAllPages
            | BoardAction::SetView(_) => false,
        }
    }
}

fn update(
    tx: &mut Transaction<'_>,
    room: &RoomName,
    actor: &Actor,
    change: Update,
) -> Result<(), NodeError> {
    let mut outline = Outline::to_change(tx, room);
    checks::check_drawer(tx.state(), room, &outline.board, actor)?;

    // Opening shows the present page, which may be the last lesson's, or one that is prepared.
    let page = &outline.board.page;
    let would_reveal = change.open == Some(true)
        && outline.is_withheld(page)
        && !outline.is_empty_page(tx, room, page);
    if would_reveal && !actor.is_host && !outline.turn_to_safe_page(tx, room) {
        checks::check_host(actor, "open a board that is full of pages which were not shown")?;
    }

    let board = &mut outline.board;
    if let Some(open) = change.open.filter(|open| *open != board.open) {
        if !open && board.opened_by != actor.identity {
            checks::check_host(actor, "close a board that somebody else opened")?;
        }
        board.open = open;
        board.opened_by = if open { actor.identity.clone() } else { String::new() };
    }
    if let Some(page) = change.page {
        checks::check_host(actor, "turn pages")?;
        checks::check_id("page", &page)?;
        board.find_page(&page).ok_or_else(|| no_page(&page))?;
        board.page = page;
    }
    if let Some(restricted) = change.restricted {
        checks::check_host(actor, "decide who may draw")?;
        board.restricted = restricted;
    }
    if let Some(drawers) = change.drawers {
        checks::check_host(actor, "decide who may draw")?;
        if drawers.len() > DRAWERS_MAX {
            let message = format!("drawers: there may be {DRAWERS_MAX}");
            return Err(NodeError::new(ErrorCode::TooMany, message));
        }
        drawers.iter().try_for_each(|drawer| checks::check_identity("drawers", drawer))?;
        board.drawers = drawers;
    }

    outline.save(tx, room);
    Ok(())
}

fn set_page(
    tx: &mut Transaction<'_>,
    room: &RoomName,
    actor: &Actor,
    page: Page,
) -> Result<(), NodeError> {
    checks::check_host(actor, "add pages")?;
    let mut outline = Outline::to_change(tx, room);
    check_page_fits(&outline.board, &page.id)?;
    if !page.slide.is_empty() {
        blobs::retain(tx, &page.slide)?;
        // Nobody has seen this slide yet, whatever the page had before.
        outline.presentation.shown.retain(|shown| *shown != page.id);
        outline.presentation.inherited.retain(|inherited| *inherited != page.id);
    }

    let board = &mut outline.board;
    match board.pages.iter_mut().find(|old| old.id == page.id) {
        None => board.pages.push(page),
        Some(_) if page.slide.is_empty() => {}
        Some(old) => {
            blobs::release(tx, &old.slide);
            *old = page;
        }
    }
    outline.save(tx, room);
    Ok(())
}

fn remove_page(
    tx: &mut Transaction<'_>,
    room: &RoomName,
    actor: &Actor,
    page: &str,
) -> Result<(), NodeError> {
    checks::check_host(actor, "remove pages")?;
    checks::check_id("page", page)?;
    let mut outline = Outline::to_change(tx, room);
    let board = &mut outline.board;
    let Some(index) = board.pages.iter().position(|other| other.id == page) else { return Ok(()) };

    let removed = board.pages.remove(index);
    let Some(neighbour) = board.pages.get(index).or_else(|| board.pages.last()) else {
        return Err(NodeError::new(ErrorCode::NotPermitted, "a board keeps at least one page"));
    };
    let neighbour = neighbour.id.clone();
    if board.page == page {
        // The next page may have the solutions.
        let would_reveal = board.open
            && outline.is_withheld(&neighbour)
            && !outline.is_empty_page(tx, room, &neighbour)
            && outline::has_guests(tx.state(), room);
        if !(would_reveal && outline.turn_to_safe_page(tx, room)) {
            outline.board.page = neighbour;
        }
    }
    for document in &mut outline.presentation.documents {
        document.pages.retain(|other| other != page);
    }

    blobs::release(tx, &removed.slide);
    drawing::clear(tx, room, page);
    outline.save(tx, room);
    Ok(())
}

fn clear_page(
    tx: &mut Transaction<'_>,
    room: &RoomName,
    actor: &Actor,
    page: &str,
) -> Result<(), NodeError> {
    checks::check_host(actor, "clear a page")?;
    checks::check_id("page", page)?;
    if !drawing::is_shared_screen(tx.state(), room, page) {
        of_room(tx, room).find_page(page).ok_or_else(|| no_page(page))?;
    }

    drawing::clear(tx, room, page);
    Ok(())
}

pub(crate) fn delete(tx: &mut Transaction<'_>, room: &RoomName) {
    documents::discard_uploads(tx, room);
    if version(tx, room) == 0 {
        return;
    }

    let drawn = elements(tx, room);
    rows::remove(tx, room, &drawn);
    for page in of_room(tx, room).pages {
        blobs::release(tx, &page.slide);
    }
    BOARDS.remove(tx, &rows::room_key(room));
    LEDGERS.remove(tx, &rows::room_key(room));
    outline::forget(tx, room);
    lasting::forget(tx, room);
}

fn no_page(page: &str) -> NodeError {
    NodeError::new(ErrorCode::NotFound, format!("the board has no page {page:?}"))
}
