//! Tests of WHIP and WHEP: the endpoints of rooms (`endpoints`) and of live streams (`live`).

mod endpoints;
mod live;
