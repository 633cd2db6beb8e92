//! The boards of owned rooms, which outlast their meetings, and what they may hold together.

use alloc::{format, vec::Vec};

use proto::{
    error::{ErrorCode, NodeError},
    id::RoomName,
    im::UserId,
    store::View,
};
use serde::{Deserialize, Serialize};
use state_machine::{State, Table, Transaction, blobs, owned_room_table};

use super::{Boards, Outline, documents, drawing, rows};

/// Most bytes of the elements in the rooms of one account.
pub const ACCOUNT_ELEMENT_BYTES_MAX: u64 = 16 << 20;
/// Most bytes of their slides.
pub const ACCOUNT_SLIDE_BYTES_MAX: u64 = 500 << 20;
/// Most bytes of the elements of all owned rooms. What a meeting adds counts when its room closes.
const CLUSTER_ELEMENT_BYTES_MAX: u64 = 4 << 30;
/// The same for their slides.
const CLUSTER_SLIDE_BYTES_MAX: u64 = 100 << 30;

/// By room: what its board held when it last closed. The empty key has the sum.
const KEPT_BYTES: Table<KeptBytes> = Table::of::<Boards>(60);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct KeptBytes {
    elements: u64,
    slides: u64,
}

/// Ends a board's part in a meeting: it is closed, and the decisions about people are forgotten.
/// The next meeting may have other guests, who have not been shown any page.
pub(super) fn end_meeting(tx: &mut Transaction<'_>, room: &RoomName) {
    drawing::forget_ended_screens(tx, room);
    documents::discard_uploads(tx, room);

    let mut outline = Outline::stored(tx, room);
    outline.board.open = false;
    outline.board.opened_by.clear();
    outline.board.drawers.clear();
    outline.presentation.shown.clear();
    outline.presentation.view = None;
    outline.save(tx, room);

    let kept = KeptBytes { elements: element_bytes(tx, room), slides: slide_bytes(tx, room) };
    set_kept_bytes(tx, room, kept);
}

/// Takes a deleted board out of the cluster's sum.
pub(super) fn forget(tx: &mut Transaction<'_>, room: &RoomName) {
    set_kept_bytes(tx, room, KeptBytes::default());
}

/// Checks that the board of a room may have so many more bytes of elements.
pub(super) fn check_elements_fit(
    state: &State,
    rows: &dyn View,
    room: &RoomName,
    added_bytes: u64,
) -> Result<(), NodeError> {
    let Some(own_rooms) = rooms_of_same_owner(state, rows, room) else { return Ok(()) };
    let of_account: u64 = own_rooms.iter().map(|room| element_bytes(rows, room)).sum();
    check("elements of one account", of_account + added_bytes, ACCOUNT_ELEMENT_BYTES_MAX)?;

    let of_cluster = kept_bytes(rows, &[]).elements;
    check("elements of all owned rooms", of_cluster + added_bytes, CLUSTER_ELEMENT_BYTES_MAX)
}

/// Checks that the board of a room may have so many more bytes of slides.
pub(super) fn check_slides_fit(
    state: &State,
    rows: &dyn View,
    room: &RoomName,
    added_bytes: u64,
) -> Result<(), NodeError> {
    let Some(own_rooms) = rooms_of_same_owner(state, rows, room) else { return Ok(()) };
    let of_account: u64 = own_rooms.iter().map(|room| slide_bytes(rows, room)).sum();
    check("slides of one account", of_account + added_bytes, ACCOUNT_SLIDE_BYTES_MAX)?;

    let of_cluster = kept_bytes(rows, &[]).slides;
    check("slides of all owned rooms", of_cluster + added_bytes, CLUSTER_SLIDE_BYTES_MAX)
}

/// Checks that an account may have the board of a room beside its own.
pub(crate) fn check_fits_account(
    rows: &dyn View,
    room: &RoomName,
    account: &UserId,
) -> Result<(), NodeError> {
    let mut rooms = owned_room_table::names_of_owner(rows, account);
    rooms.push(room.clone());

    let elements = rooms.iter().map(|room| element_bytes(rows, room)).sum();
    check("elements of one account", elements, ACCOUNT_ELEMENT_BYTES_MAX)?;
    let slides = rooms.iter().map(|room| slide_bytes(rows, room)).sum();
    check("slides of one account", slides, ACCOUNT_SLIDE_BYTES_MAX)
}

/// `None` if nobody owns the room.
fn rooms_of_same_owner(state: &State, rows: &dyn View, room: &RoomName) -> Option<Vec<RoomName>> {
    let ownership = state.owned_rooms.get(room.as_str())?;
    Some(owned_room_table::names_of_owner(rows, &ownership.owner))
}

fn element_bytes(rows: &dyn View, room: &RoomName) -> u64 {
    rows::ledger(rows, room).bytes as u64
}

fn slide_bytes(rows: &dyn View, room: &RoomName) -> u64 {
    let slides = rows::of_room(rows, room).pages.into_iter().map(|page| page.slide);
    let slides = slides.chain(documents::uploaded_slides(rows, room));
    slides.filter_map(|slide| blobs::get(rows, &slide)).map(|blob| blob.bytes).sum()
}

fn kept_bytes(rows: &dyn View, key: &[u8]) -> KeptBytes {
    KEPT_BYTES.get(rows, key).unwrap_or_default()
}

fn set_kept_bytes(tx: &mut Transaction<'_>, room: &RoomName, kept: KeptBytes) {
    let room_key = rows::room_key(room);
    let before = kept_bytes(tx, &room_key);
    if before == kept {
        return;
    }

    let sum = kept_bytes(tx, &[]);
    let sum = KeptBytes {
        elements: sum.elements.saturating_sub(before.elements) + kept.elements,
        slides: sum.slides.saturating_sub(before.slides) + kept.slides,
    };
    KEPT_BYTES.put_or_remove(tx, &room_key, &kept);
    KEPT_BYTES.put_or_remove(tx, &[], &sum);
}

fn check(what: &str, bytes: u64, bytes_max: u64) -> Result<(), NodeError> {
    if bytes <= bytes_max {
        return Ok(());
    }
    let message = format!("the {what} may have {bytes_max} bytes together; remove some");
    Err(NodeError::new(ErrorCode::TooMany, message))
}
