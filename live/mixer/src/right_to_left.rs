//! Arabic and Hebrew in one line of text: the joined forms of letters, and their order.
//!
//! Fonts have the forms as Unicode's presentation forms, so no font table is read. The order
//! follows UAX #9, without embeddings and bracket pairs.

const LAM: char = '\u{644}';
/// The stroke that stretches a word. It joins on both sides, and has one form.
const TATWEEL: char = '\u{640}';
/// The ligatures of lam with each kind of alef: isolated, and final after it.
const LAM_ALEF: [(char, u32); 4] =
    [('\u{622}', 0xfef5), ('\u{623}', 0xfef7), ('\u{625}', 0xfef9), ('\u{627}', 0xfefb)];
/// The forms of U+0621 to U+063A and U+0641 to U+064A follow each other from this one on.
const FIRST_FORM: u32 = 0xfe80;
/// How many forms each of those letters has.
const FORM_COUNTS: [u32; 36] = [
    1, 2, 2, 2, 2, 4, 2, 4, 2, 4, 4, 4, 4, 4, 2, 2, 2, 2, 4, 4, 4, 4, 4, 4, 4, 4, 4, 4, 4, 4, 4, 4,
    4, 2, 2, 4,
];
/// The further letters of Persian and Urdu.
const FURTHER_FORMS: [(char, Forms); 13] = [
    ('\u{679}', Forms { isolated: 0xfb66, count: 4 }),
    ('\u{67e}', Forms { isolated: 0xfb56, count: 4 }),
    ('\u{686}', Forms { isolated: 0xfb7a, count: 4 }),
    ('\u{688}', Forms { isolated: 0xfb88, count: 2 }),
    ('\u{691}', Forms { isolated: 0xfb8c, count: 2 }),
    ('\u{698}', Forms { isolated: 0xfb8a, count: 2 }),
    ('\u{6a9}', Forms { isolated: 0xfb8e, count: 4 }),
    ('\u{6af}', Forms { isolated: 0xfb92, count: 4 }),
    ('\u{6ba}', Forms { isolated: 0xfb9e, count: 2 }),
    ('\u{6be}', Forms { isolated: 0xfbaa, count: 4 }),
    ('\u{6c1}', Forms { isolated: 0xfba6, count: 4 }),
    ('\u{6cc}', Forms { isolated: 0xfbfc, count: 4 }),
    ('\u{6d2}', Forms { isolated: 0xfbae, count: 2 }),
];

/// The first `count` of a letter's isolated, final, initial and medial form, which are consecutive.
#[derive(Clone, Copy)]
struct Forms {
    isolated: u32,
    count: u32,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Direction {
    LeftToRight,
    RightToLeft,
}

/// Gives Arabic letters the forms that join their neighbours, as far as a font `has` them.
pub(crate) fn join(letters: &[char], has: &dyn Fn(char) -> bool) -> Vec<char> {
    let drawable = |code: u32| char::from_u32(code).filter(|form| has(*form));
    let mut joined = Vec::new();
    let mut joins_previous = false;
    let mut rest = letters;

    while let Some((&letter, following)) = rest.split_first() {
        rest = following;
        if is_mark(letter) {
            joined.push(letter);
            continue;
        }

        let alef = LAM_ALEF.iter().find(|(alef, _)| letter == LAM && rest.first() == Some(alef));
        let ligature = alef.and_then(|(_, form)| drawable(form + u32::from(joins_previous)));
        if let Some(ligature) = ligature {
            joined.push(ligature);
            rest = rest.get(1..).unwrap_or_default();
            joins_previous = false;
            continue;
        }

        let next = rest.iter().copied().find(|next| !is_mark(*next));
        let joins_next = form_count(letter) == 4 && next.is_some_and(|next| form_count(next) > 1);
        let place = u32::from(joins_previous) + 2 * u32::from(joins_next);
        let form = forms_of(letter).and_then(|forms| drawable(forms.isolated + place));
        joined.push(form.unwrap_or(letter));
        joins_previous = joins_next;
    }
    joined
}

/// The letters as they stand from left to right.
pub(crate) fn visual_order(letters: &[char]) -> Vec<char> {
    let mut line: Vec<(char, u8)> = letters.iter().copied().zip(levels(letters)).collect();

    // UAX #9, L2: a run at level 2 is reversed twice, and so keeps its order.
    for level in [2, 1] {
        let runs = line.chunk_by_mut(|(_, one), (_, next)| *one >= level && *next >= level);
        runs.for_each(<[_]>::reverse);
    }
    let shown = |(letter, level)| if level == 1 { mirrored(letter) } else { letter };
    line.into_iter().map(shown).collect()
}

/// The level of each letter: 1 runs from right to left, 2 from left to right within that.
fn levels(letters: &[char]) -> Vec<u8> {
    use Direction::{LeftToRight, RightToLeft};

    let base = letters.iter().find_map(|letter| direction_of(*letter)).unwrap_or(LeftToRight);
    let mut previous = base;
    let mut levels = Vec::new();

    for (index, &letter) in letters.iter().enumerate() {
        let (before, from_here) = letters.split_at(index);
        previous = direction_of(letter).unwrap_or(previous);

        let is_digit = |letter: Option<&char>| letter.is_some_and(|letter| letter.is_numeric());
        let is_separator =
            ".,:/".contains(letter) && is_digit(before.last()) && is_digit(from_here.get(1));
        // A number counts as the letters before it, and what is neutral as those on both its sides.
        let counts_as = |letter: &char| {
            direction_of(*letter).or_else(|| letter.is_numeric().then_some(previous))
        };
        let next = from_here.iter().find_map(counts_as).unwrap_or(base);

        levels.push(match if next == previous { previous } else { base } {
            LeftToRight if base == LeftToRight => 0,
            RightToLeft if !letter.is_numeric() && !is_separator => 1,
            LeftToRight | RightToLeft => 2,
        });
    }
    levels
}

/// `None` for digits, spaces and punctuation.
fn direction_of(letter: char) -> Option<Direction> {
    match letter {
        _ if letter.is_numeric() => None,
        '\u{590}'..='\u{8ff}' | '\u{fb1d}'..='\u{fdff}' | '\u{fe70}'..='\u{fefc}' => {
            Some(Direction::RightToLeft)
        }
        _ => letter.is_alphabetic().then_some(Direction::LeftToRight),
    }
}

fn forms_of(letter: char) -> Option<Forms> {
    let mut basic = ('\u{621}'..='\u{63a}').chain('\u{641}'..='\u{64a}');
    let Some(index) = basic.position(|own| own == letter) else {
        return FURTHER_FORMS.iter().find(|(own, _)| *own == letter).map(|(_, forms)| *forms);
    };
    let isolated = FIRST_FORM + FORM_COUNTS.iter().take(index).sum::<u32>();
    Some(Forms { isolated, count: *FORM_COUNTS.get(index)? })
}

/// 4 if a letter joins on both sides, and 2 if only to the letter before it.
fn form_count(letter: char) -> u32 {
    if letter == TATWEEL { 4 } else { forms_of(letter).map_or(0, |forms| forms.count) }
}

/// Whether it is an Arabic vowel sign, across which letters join.
const fn is_mark(letter: char) -> bool {
    matches!(letter, '\u{64b}'..='\u{65f}' | '\u{670}')
}

const fn mirrored(letter: char) -> char {
    match letter {
        '(' => ')',
        ')' => '(',
        '[' => ']',
        ']' => '[',
        _ => letter,
    }
}

#[cfg(test)]
mod tests {
    use super::{join, visual_order};

    fn letters(text: &str) -> Vec<char> {
        text.chars().collect()
    }

    #[test]
    fn arabic_letters_join_their_neighbours() {
        for (text, forms) in [
            ("محمد", "\u{fee3}\u{fea4}\u{fee4}\u{feaa}"),
            ("سلام علي", "\u{feb3}\u{fefc}\u{fee1} \u{fecb}\u{fee0}\u{fef2}"),
            ("عُمر", "\u{fecb}\u{64f}\u{fee4}\u{feae}"),
            ("پری", "\u{fb58}\u{feae}\u{fbfc}"),
            ("Ana", "Ana"),
        ] {
            assert_eq!(join(&letters(text), &|_| true), letters(forms), "{text}");
            assert_eq!(join(&letters(text), &|_| false), letters(text), "without the forms");
        }
    }

    #[test]
    fn hebrew_runs_from_the_right_and_numbers_and_latin_within_it_from_the_left() {
        // The digits 1 and 2 stand for the first Hebrew letters, which editors would reorder.
        let hebrew = |text: &str| letters(&text.replace('1', "\u{5d0}").replace('2', "\u{5d1}"));
        for (text, shown) in [
            ("Ana (45)", "Ana (45)"),
            ("12 21 2", "2 12 21"),
            ("12 45", "45 21"),
            ("12 9:45", "9:45 21"),
            ("12 (Ana Lee)", "(Ana Lee) 21"),
            ("Ana (12 2) Lee", "Ana (2 21) Lee"),
        ] {
            assert_eq!(visual_order(&hebrew(text)), hebrew(shown), "{text}");
        }
    }
}
