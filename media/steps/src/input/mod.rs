//! What a file holds, and how it is opened within bounds.

mod boxes;
mod changes;
mod extents;
mod headers;
mod json;
mod lines;
mod measure;
mod orientation;
mod packaging;
mod packets;
mod photo;
mod picture;
mod probe;
mod report;
mod source;
mod titles;
mod traits;

pub(crate) use self::{
    boxes::Layout,
    extents::SLACK_S,
    packaging::index,
    picture::ParameterSets,
    probe::examine,
    report::name_missing_feature,
    source::{BOUNDS, DUB_STREAM, DURATION_S_MAX, FILL_GAPS, is_far_shorter},
    titles::Titles,
    traits::{Packaging, Timeline, Traits},
};
pub use self::{probe::probe, source::Source};
