//! WHIP and WHEP tests: track selection (`choice`), HTTP endpoints of rooms
//! (`endpoints`) and of live streams (`live`).

mod choice;
mod endpoints;
mod live;

use rooms_signal::whip::fixtures::SENDING;

/// The same, to receive.
pub(super) fn receiving() -> String {
    SENDING.replace("a=sendonly", "a=recvonly").replace("a=msid:stream sound\r\n", "")
}
