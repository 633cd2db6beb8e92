//! The names of the results, which differ whatever the caller's patterns are. Pure.

use media_model::{Fault, FaultKind};
use media_steps::ExportNames;

/// The names of one step's results: paths in an export's location, or names in the library.
///
/// A pattern's own extension is replaced, because it names files of several formats.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Names<'a> {
    /// `None`: the results are for the library.
    pub(crate) export: Option<&'a ExportNames>,
    /// Of the step, such as `split`.
    pub(crate) step_word: &'static str,
    /// Of a passage, such as `part`.
    pub(crate) passage_word: &'static str,
}

impl Names<'_> {
    /// Of the video or the cover of a passage, counted from 0.
    pub(crate) fn passage(&self, index: usize, extension: &str) -> Result<String, Fault> {
        let Some(export) = self.export else {
            return Ok(format!("{}{index}.{extension}", self.passage_word));
        };
        let name = |index: u64| export.main(self.passage_word, extension, Some(index));
        let own = name(index as u64)?;
        if stem(&own) == stem(&name(index as u64 + 1)?) {
            let cause =
                "names: several files would have one name; put {number} before the extension";
            return Err(Fault::new(FaultKind::InvalidParameter, cause));
        }
        Ok(format!("{}.{extension}", stem(&own)))
    }

    /// Of the reel or its cover.
    pub(crate) fn reel(&self, extension: &str) -> Result<String, Fault> {
        let Some(export) = self.export else { return Ok(format!("reel.{extension}")) };
        let name = export.main(self.step_word, extension, None)?;
        // A pattern with `{number}` gives the reel the number of the first passage.
        let is_taken = stem(&name) == stem(&self.passage(0, extension)?);
        let suffix = if is_taken { "_reel" } else { "" };
        Ok(format!("{}{suffix}.{extension}", stem(&name)))
    }

    /// Of the report or the chapters.
    pub(crate) fn document(&self, extension: &str) -> Result<String, Fault> {
        let Some(export) = self.export else {
            return Ok(format!("{}.{extension}", self.step_word));
        };
        Ok(format!("{}.{extension}", stem(&export.secondary(self.step_word, extension, None)?)))
    }
}

fn stem(name: &str) -> &str {
    name.rsplit_once('.').map_or(name, |(stem, _)| stem)
}
