//! The text of the cursors that a response gives, and that a client sends back for the next page.

use alloc::borrow::ToOwned as _;
use core::{
    fmt::{self, Display},
    str::FromStr,
};

use proto::{im::Sequence, time::LogTime};

use super::{
    query::{HeadCursor, ListCursor, MemberCursor, SearchCursor},
    thread::ThreadListCursor,
};

fn parse<T: FromStr>(text: &str) -> Result<T, ()> {
    text.parse().map_err(drop)
}

/// `pinned.at-latest.conversation`.
impl Display for ListCursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { pinned, at, conversation, latest } = self;
        write!(f, "{}.{}-{}.{conversation}", u8::from(*pinned), at.0, latest.0)
    }
}

impl FromStr for ListCursor {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let (pinned, rest) =
            text.split_once('.').filter(|(pinned, _)| matches!(*pinned, "0" | "1")).ok_or(())?;
        let (times, conversation) = rest.split_once('.').ok_or(())?;
        let (at, latest) = times.split_once('-').ok_or(())?;
        let (at, latest) = (LogTime(parse(at)?), LogTime(parse(latest)?));
        Ok(Self { pinned: pinned == "1", at, conversation: parse(conversation)?, latest })
    }
}

/// `at.seq.conversation`, of the newest reply in the last thread of a page.
impl Display for ThreadListCursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}.{}", self.last_at.0, self.last_seq.0, self.conversation)
    }
}

impl FromStr for ThreadListCursor {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let (at, rest) = text.split_once('.').ok_or(())?;
        let (seq, conversation) = rest.split_once('.').ok_or(())?;
        let (last_at, last_seq) = (LogTime(parse(at)?), Sequence(parse(seq)?));
        Ok(Self { last_at, last_seq, conversation: parse(conversation)? })
    }
}

/// `word:user`.
impl Display for MemberCursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.word, self.user)
    }
}

impl FromStr for MemberCursor {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let (word, user) = text.rsplit_once(':').ok_or(())?;
        Ok(Self { word: word.to_owned(), user: parse(user)? })
    }
}

/// `[epoch-]at.[conversation]`.
impl Display for HeadCursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.epoch != 0 {
            write!(f, "{}-", self.epoch)?;
        }
        write!(f, "{}.", self.at.0)?;
        self.after.as_ref().map_or(Ok(()), |after| write!(f, "{after}"))
    }
}

impl FromStr for HeadCursor {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let (position, after) = text.split_once('.').ok_or(())?;
        let (epoch, at) = position.split_once('-').unwrap_or(("0", position));
        let after = if after.is_empty() { None } else { Some(parse(after)?) };
        Ok(Self { epoch: parse(epoch)?, at: LogTime(parse(at)?), after })
    }
}

/// `[at.]conversation.before`.
impl Display for SearchCursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(at) = self.at {
            write!(f, "{}.", at.0)?;
        }
        write!(f, "{}.{}", self.conversation, self.before.0)
    }
}

impl FromStr for SearchCursor {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let (place, before) = text.rsplit_once('.').ok_or(())?;
        // No conversation id begins with a digit.
        let timed = place.split_once('.').and_then(|(at, rest)| Some((at.parse().ok()?, rest)));
        let (at, conversation) =
            timed.map_or((None, place), |(at, rest)| (Some(LogTime(at)), rest));
        Ok(Self { at, conversation: parse(conversation)?, before: Sequence(parse(before)?) })
    }
}

#[cfg(test)]
mod tests {
    use alloc::string::ToString as _;

    use super::{
        Display, FromStr, HeadCursor, ListCursor, MemberCursor, SearchCursor, ThreadListCursor,
    };

    fn check<T: Display + FromStr<Err = ()>>(text: &str) {
        assert_eq!(text.parse::<T>().unwrap().to_string(), text);
    }

    #[test]
    fn a_cursor_is_written_as_it_was_read() {
        check::<ListCursor>("1.5-9.g:team");
        check::<ThreadListCursor>("5.9.c:ada:bob");
        check::<MemberCursor>("love:ada");
        check::<HeadCursor>("5.");
        check::<HeadCursor>("7-5.g:team");
        check::<SearchCursor>("g:team.9");
        check::<SearchCursor>("5.g:team.9");
    }
}
