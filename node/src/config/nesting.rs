//! Bounds on the nesting of texts whose parsers have no limit of their own, or too high a one.

use std::collections::HashMap;

use anyhow::{Context as _, ensure};
use yaml_rust2::{Event, parser::Parser};

/// Most lists and tables within each other. No setting needs a quarter of them.
pub(super) const NESTING_MAX: usize = 32;

/// Refuses TOML that nests too deep. Its parser allows 80 inline tables, and in each of them a key
/// with 80 dots, which are tables too.
pub(super) fn check_toml(text: &str) -> anyhow::Result<()> {
    // The depth at which the entries of each open list or table begin.
    let mut open = Vec::new();
    let mut depth = 0;
    let mut letters = text.chars();
    while let Some(letter) = letters.next() {
        match letter {
            '"' | '\'' => letters = after_toml_string(letter, letters.as_str()).chars(),
            '#' => letters = letters.as_str().trim_start_matches(|it| it != '\n').chars(),
            '.' => depth += 1,
            '[' | '{' => {
                depth += 1;
                open.push(depth);
            }
            ']' | '}' => _ = open.pop(),
            ',' | '\n' => depth = open.last().copied().unwrap_or(0),
            _ => {}
        }
        ensure!(depth <= NESTING_MAX, "it nests more than {NESTING_MAX} levels deep");
    }
    Ok(())
}

/// What follows a string, of which `text` is all after the first `quote`.
fn after_toml_string(quote: char, text: &str) -> &str {
    fn after_two(quote: char, text: &str) -> Option<&str> {
        text.strip_prefix(quote)?.strip_prefix(quote)
    }

    let multiline = after_two(quote, text);
    let mut letters = multiline.unwrap_or(text).chars();
    while let Some(letter) = letters.next() {
        if letter == '\\' && quote == '"' {
            letters.next();
        } else if letter == quote
            && (multiline.is_none() || after_two(quote, letters.as_str()).is_some())
        {
            break;
        }
    }
    letters.as_str().trim_start_matches(quote)
}

/// Refuses YAML that nests too deep, also by way of aliases.
pub(super) fn check_yaml(text: &str) -> anyhow::Result<()> {
    let mut parser = Parser::new_from_str(text);
    // The anchor of each open list or mapping, and the height of its highest entry so far.
    let mut open: Vec<(usize, usize)> = Vec::new();
    let mut heights = HashMap::new();
    loop {
        let height = match parser.next_token().context("it is not YAML")?.0 {
            Event::StreamEnd => return Ok(()),
            Event::SequenceStart(anchor, _) | Event::MappingStart(anchor, _) => {
                open.push((anchor, 0));
                0
            }
            Event::SequenceEnd | Event::MappingEnd => {
                let (anchor, highest) = open.pop().unwrap_or_default();
                heights.insert(anchor, highest + 1);
                highest + 1
            }
            Event::Alias(anchor) => heights.get(&anchor).copied().unwrap_or(0),
            _ => 0,
        };

        ensure!(open.len() + height <= NESTING_MAX, "it nests more than {NESTING_MAX} levels deep");
        if let Some((_, highest)) = open.last_mut() {
            *highest = height.max(*highest);
        }
    }
}
