//! The value that the text of an environment variable spells.
//!
//! It is written like a value in TOML, but texts need no quotes, because a shell or a YAML file
//! often takes those away: `[{urls = [stun:a, "b,c"], port = 3478}]`. A word without quotes runs up
//! to the next comma, bracket or brace, and is a boolean or a number if it looks like one.
//!
//! Stored data is sealed with secrets that were read this way, so a text that is read as itself
//! must never get another meaning, for example by a new escape.

use serde_json::{Map, Value};

use super::nesting::NESTING_MAX;

/// Reads a value. What is not well formed is a text as a whole. `None`: it nests too deep.
pub(super) fn parse(text: &str) -> Option<Value> {
    let mut parser = Parser { rest: text, depth: 0 };
    let value = parser.value().filter(|_| parser.rest.trim().is_empty());
    (parser.depth <= NESTING_MAX).then(|| value.unwrap_or_else(|| text.into()))
}

/// Its methods return `None` where the text is not well formed.
struct Parser<'a> {
    rest: &'a str,
    /// How many lists and tables are open.
    depth: usize,
}

impl<'a> Parser<'a> {
    fn value(&mut self) -> Option<Value> {
        if self.skip('"') {
            self.quoted().map(Value::String)
        } else if self.skip('\'') {
            // Single quotes hold one letter.
            let letter = self.letter()?;
            (self.letter()? == '\'').then(|| letter.to_string().into())
        } else if self.skip('[') {
            let mut items = Vec::new();
            while self.has_entry(items.is_empty(), ']')? {
                items.push(self.value()?);
            }
            Some(items.into())
        } else if self.skip('{') {
            let mut entries = Map::new();
            while self.has_entry(entries.is_empty(), '}')? {
                entries.insert(self.key()?, self.value()?);
            }
            Some(entries.into())
        } else {
            Some(by_its_look(self.word(|letter| !",[]{}".contains(letter))))
        }
    }

    /// Steps to the next entry of a list or table, or behind its `end`. A comma may stand last.
    fn has_entry(&mut self, is_first: bool, end: char) -> Option<bool> {
        self.depth += usize::from(is_first);
        let may_go_on = is_first || self.skip(',');
        if self.depth <= NESTING_MAX && self.skip(end) {
            self.depth -= 1;
            return Some(false);
        }
        (may_go_on && self.depth <= NESTING_MAX).then_some(true)
    }

    /// A key and its `=`.
    fn key(&mut self) -> Option<String> {
        let key = if self.skip('"') {
            self.quoted()?
        } else {
            let word = self.word(|letter| letter.is_ascii_alphanumeric() || "_-".contains(letter));
            (!word.is_empty()).then(|| word.to_owned())?
        };
        self.skip('=').then_some(key)
    }

    /// The rest of a text in double quotes, with the escapes of TOML 1.0.
    fn quoted(&mut self) -> Option<String> {
        let mut text = String::new();
        loop {
            text.push(match self.letter()? {
                '"' => return Some(text),
                '\\' => self.escaped()?,
                letter if letter.is_ascii_control() && letter != '\t' => return None,
                letter => letter,
            });
        }
    }

    fn escaped(&mut self) -> Option<char> {
        match self.letter()? {
            'b' => Some('\u{8}'),
            'f' => Some('\u{c}'),
            'n' => Some('\n'),
            'r' => Some('\r'),
            't' => Some('\t'),
            'u' => self.code_point(4),
            'U' => self.code_point(8),
            other => "\"\\".contains(other).then_some(other),
        }
    }

    fn code_point(&mut self, digits: usize) -> Option<char> {
        let code =
            (0..digits).try_fold(0, |code, _| Some(code * 16 + self.letter()?.to_digit(16)?));
        char::from_u32(code?)
    }

    fn word(&mut self, belongs: fn(char) -> bool) -> &'a str {
        let end = self.rest.find(|letter| !belongs(letter)).unwrap_or(self.rest.len());
        let (word, rest) = self.rest.split_at(end);
        self.rest = rest;
        word.trim()
    }

    /// Skips blanks, and then `mark` if that comes next.
    fn skip(&mut self, mark: char) -> bool {
        self.rest = self.rest.trim_start();
        self.rest.starts_with(mark) && self.letter().is_some()
    }

    fn letter(&mut self) -> Option<char> {
        let mut letters = self.rest.chars();
        let letter = letters.next();
        self.rest = letters.as_str();
        letter
    }
}

/// Only a word with a point is a fraction, so that `1e5` and `inf` stay texts.
fn by_its_look(word: &str) -> Value {
    let fraction = word.parse::<f64>().ok().filter(|_| word.contains('.'));
    (word.parse::<bool>().ok().map(Value::from))
        .or_else(|| word.parse::<u64>().ok().map(Value::from))
        .or_else(|| word.parse::<i64>().ok().map(Value::from))
        .or_else(|| fraction.map(Value::from))
        .unwrap_or_else(|| word.into())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::{NESTING_MAX, parse};

    #[test]
    fn a_word_is_what_it_looks_like() {
        let words = "[true, false, True, trueish, 007, +5, -2, 1.50, .5, 1e5, inf, 192.0.2.1]";
        let read =
            json!([true, false, "True", "trueish", 7, 5, -2, 1.5, 0.5, "1e5", "inf", "192.0.2.1"]);
        assert_eq!(parse(words), Some(read));
        assert_eq!(parse("18446744073709551615"), Some(u64::MAX.into()));
        assert_eq!(parse("18446744073709551616"), Some("18446744073709551616".into()));
    }

    #[test]
    fn lists_and_tables_need_no_quotes() {
        for (text, read) in [
            ("[ ]", json!([])),
            ("{ }", json!({})),
            ("[ two words ,\n x=y\"z, ]", json!(["two words", "x=y\"z"])),
            ("[a,,b]", json!(["a", "", "b"])),
            ("[\"7\", \" [a], {b} \", 'c']", json!(["7", " [a], {b} ", "c"])),
            (
                "{ a-1 = [[1], {b_2=c}], \"d.e\" = , }",
                json!({ "a-1": [[1], { "b_2": "c" }], "d.e": "" }),
            ),
            ("{a = 1, a = 2}", json!({ "a": 2 })),
        ] {
            assert_eq!(parse(text), Some(read), "{text}");
        }
    }

    #[test]
    fn a_text_in_quotes_has_escapes() {
        let text = r#""\"\\\b\f\n\r\t ü\u00FC\U0001f600""#;
        assert_eq!(parse(text), Some("\"\\\u{8}\u{c}\n\r\t üü😀".into()));
    }

    #[test]
    fn what_is_not_well_formed_is_a_text_as_a_whole() {
        let structures =
            ["a,b", "[a", "a]", "[a]b", "[::1]:80", "{a}", "{=a}", "{a.b=c}", "{\"a\":1}"];
        let quotes = ["\"a", "\"a\"b", "'ab'", "['ab']", "\"a\nb\""];
        let escapes = [r#""\x41""#, r#""\e""#, r#""\/""#, r#""\u12""#, r#""\ud800""#, r#""\""#];
        for text in [&structures[..], &quotes, &escapes].concat() {
            assert_eq!(parse(text), Some(text.into()), "{text}");
        }
    }

    #[test]
    fn only_open_lists_and_tables_count_as_nesting() {
        let nested = |depth| format!("{}{}", "[".repeat(depth), "]".repeat(depth));
        assert!(parse(&nested(NESTING_MAX)).unwrap().is_array());
        assert_eq!(parse(&nested(NESTING_MAX + 1)), None);

        let many = format!("[{}]", "{name = \"{streamId}\"},".repeat(100));
        assert_eq!(parse(&many), Some(vec![json!({ "name": "{streamId}" }); 100].into()));
    }
}
