//! The size of the lists that a node announces to the others.

use postcard::{ser_flavors::Size, serialize_with_flavor};
use serde::Serialize;

/// Room for the length of a list.
const LENGTH_BYTES: usize = 8;

/// How many of the first entries fit into one message.
pub(crate) fn fitting(entries: &[impl Serialize]) -> usize {
    let mut bytes = LENGTH_BYTES;
    let sizes = entries.iter().map_while(|it| serialize_with_flavor(it, Size::default()).ok());
    let fits = |size: &usize| {
        bytes += size;
        bytes <= cluster_mesh::MESSAGE_BYTES_MAX
    };
    sizes.take_while(fits).count()
}
