//! Phone numbers as people type them.

use std::fmt;

use proto::error::{ErrorCode, NodeError};
use state_chat::sms::Country;

use crate::sms::numbering_plan::{self, ascii_digit};

/// Longest input that is read, in bytes.
const INPUT_BYTES_MAX: usize = 128;
const ARGENTINA: i32 = 54;
const BRAZIL: i32 = 55;

/// A number of a known country and a possible length. `Debug` masks it.
///
/// Mobile numbers of Argentina and Brazil are written with or without a 9. SMS go to the spelling
/// with it, while rows may be stored under either. In Argentina, the spelling without it is also
/// that of a fixed line, which only a call can reach.
#[derive(Clone, PartialEq, Eq)]
pub struct PhoneNumber {
    country: Country,
    calling_code: i32,
    /// The national number that SMS go to.
    national: String,
    /// The national number that its MAC is made of.
    spelling: String,
    /// It was written as an Argentine fixed line is dialled.
    is_fixed_line: bool,
}

/// Why a text is no phone number. It never shows the text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NumberError {
    /// It has no digits.
    #[error("the number is missing")]
    Missing,
    /// It has letters or other signs.
    #[error("the number may have only digits, a leading +, spaces, dots, dashes and brackets")]
    Character,
    /// It is national, and no default country is configured.
    #[error("the number must begin with + and its country code")]
    NotInternational,
    /// Its calling code is unassigned, or that of a satellite or global service.
    #[error("the number's country code belongs to no country")]
    UnknownCountry,
    /// It is too short for its country.
    #[error("the number is too short for {0}")]
    TooShort(Country),
    /// It is too long for its country.
    #[error("the number is too long for {0}")]
    TooLong(Country),
}

impl NumberError {
    pub(crate) fn of_field(self, field: &str) -> NodeError {
        NodeError::new(ErrorCode::PhoneNumberInvalid, format!("{field}: {self}"))
    }
}

impl PhoneNumber {
    /// Reads a number that begins with `+` or `00`.
    ///
    /// # Errors
    /// [`NumberError`].
    pub fn parse(text: &str) -> Result<Self, NumberError> {
        Self::parse_in(text, None)
    }

    /// Also reads a number as it is dialled in the country `home`.
    pub(crate) fn parse_in(text: &str, home: Option<Country>) -> Result<Self, NumberError> {
        let (has_plus, digits) = digits_of(text)?;
        // Some people write an exit code behind the plus.
        let has_exit_code = digits.starts_with("00") || home.is_some() && digits.starts_with("011");
        let parsed = if has_plus && !has_exit_code {
            numbering_plan::read_international(&digits)
        } else {
            numbering_plan::read_dialled(&digits, home)
        }?;
        let national = parsed.get_national_significant_number();
        let number =
            Self::new(parsed.country_code, &national).ok_or(NumberError::UnknownCountry)?;
        // People write a mobile phone's ten digits without any prefix too.
        Ok(if digits == national { number } else { number.dialled_as_spelled() })
    }

    /// The number of a call that is queued, from [`Self::e164_of_call`].
    pub(crate) fn from_call(e164: &str) -> Option<Self> {
        Self::from_stored(e164).map(Self::dialled_as_spelled)
    }

    fn dialled_as_spelled(self) -> Self {
        let is_fixed_line = self.calling_code == ARGENTINA && self.spelling != self.national;
        Self { is_fixed_line, ..self }
    }

    /// A number in E.164 from a row. It keeps its spelling, whatever the plans say of it today.
    pub(crate) fn from_stored(e164: &str) -> Option<Self> {
        let (calling_code, national) = numbering_plan::split_calling_code(e164.strip_prefix('+')?)?;
        Self::new(calling_code, national)
    }

    fn new(calling_code: i32, spelling: &str) -> Option<Self> {
        let national = with_nine(calling_code, spelling).unwrap_or_else(|| spelling.to_owned());
        let country = numbering_plan::country_of(calling_code, &national)?;
        let spelling = spelling.to_owned();
        Some(Self { country, calling_code, national, spelling, is_fixed_line: false })
    }

    /// The number in E.164, with the plus.
    #[must_use]
    pub fn e164(&self) -> String {
        format!("+{}{}", self.calling_code, self.national)
    }

    /// The same as a call dials it.
    pub(crate) fn e164_of_call(&self) -> String {
        let fixed = without_nine(self.calling_code, &self.national).filter(|_| self.is_fixed_line);
        fixed.map_or_else(|| self.e164(), |national| format!("+{}{national}", self.calling_code))
    }

    /// The same in the spelling of its rows.
    pub(crate) fn stored_e164(&self) -> String {
        format!("+{}{}", self.calling_code, self.spelling)
    }

    /// The number in the spelling that SMS go to.
    pub(crate) fn canonical(&self) -> Self {
        self.spelled(self.national.clone())
    }

    /// The number in each of its spellings, the present one first.
    pub(crate) fn spellings(&self) -> Vec<Self> {
        let all = [Some(self.national.clone()), without_nine(self.calling_code, &self.national)];
        let others = all.into_iter().flatten().filter(|other| *other != self.spelling);
        [self.clone()].into_iter().chain(others.map(|other| self.spelled(other))).collect()
    }

    /// The number, spelled with its calling code twice.
    pub(crate) fn with_doubled_calling_code(&self) -> Self {
        self.spelled(format!("{}{}", self.calling_code, self.national))
    }

    fn spelled(&self, spelling: String) -> Self {
        Self { spelling, ..self.clone() }
    }

    /// Its country.
    #[must_use]
    pub const fn country(&self) -> Country {
        self.country
    }

    /// Its country code and last three digits.
    #[must_use]
    pub fn masked(&self) -> String {
        format!("+{}…{}", self.calling_code, last(&self.national, 3))
    }

    /// The number without its last four digits.
    pub(crate) fn prefix(&self) -> String {
        let mut prefix = self.e164();
        prefix.truncate(prefix.len().saturating_sub(4));
        prefix
    }
}

impl fmt::Debug for PhoneNumber {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.masked())
    }
}

/// A national number with the 9 that it lacks: Argentina's comes before the area code of a mobile
/// phone that is called from abroad, Brazil's after it.
fn with_nine(calling_code: i32, national: &str) -> Option<String> {
    let (area, subscriber) = national.split_at_checked(2).filter(|_| national.len() == 10)?;
    match calling_code {
        ARGENTINA if area == "11" || area.starts_with(['2', '3']) => Some(format!("9{national}")),
        // Fixed lines begin with 2 to 5, and trunked radio with 7.
        BRAZIL if subscriber.starts_with(['6', '8', '9']) => Some(format!("{area}9{subscriber}")),
        _ => None,
    }
}

/// The spelling that [`with_nine`] turns into this national number.
fn without_nine(calling_code: i32, national: &str) -> Option<String> {
    let place = if calling_code == BRAZIL { 2 } else { 0 };
    let shorter = [national.get(..place)?, national.get(place + 1..)?].concat();
    (with_nine(calling_code, &shorter)? == national).then_some(shorter)
}

/// The last six digits of a number in any notation.
pub(crate) fn suffix(number: &str) -> Option<String> {
    let (_, digits) = digits_of(number).ok()?;
    Some(last(&digits, 6).to_owned()).filter(|suffix| suffix.len() == 6)
}

/// Spaces, punctuation, and the invisible marks that address books copy along.
pub(crate) fn is_separator(c: char) -> bool {
    c.is_whitespace()
        || "()[]-./（）［］－．／".contains(c)
        // The minus sign, and the long vowel marks that Japanese keyboards give for a dash.
        || matches!(c, '\u{2212}' | '\u{30fc}' | '\u{ff70}')
        || matches!(c, '\u{200b}'..='\u{2015}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
        || matches!(c, '\u{ad}' | '\u{61c}' | '\u{2060}' | '\u{feff}')
}

/// Whether it begins with a plus, and its digits.
fn digits_of(text: &str) -> Result<(bool, String), NumberError> {
    if text.len() > INPUT_BYTES_MAX {
        return Err(NumberError::Character);
    }
    let text = text.strip_prefix("tel:").unwrap_or(text);
    let mut signs = text.chars().filter(|c| !is_separator(*c)).peekable();
    let has_plus = signs.next_if(|c| matches!(c, '+' | '＋')).is_some();
    let digits: String =
        signs.map(ascii_digit).collect::<Option<_>>().ok_or(NumberError::Character)?;
    if digits.is_empty() { Err(NumberError::Missing) } else { Ok((has_plus, digits)) }
}

fn last(digits: &str, count: usize) -> &str {
    digits.get(digits.len().saturating_sub(count)..).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use rlibphonenumber::{PHONE_NUMBER_UTIL, PhoneNumberFormat, PhoneNumberType};

    use super::{NumberError, PhoneNumber, suffix};
    use crate::sms::{country, numbering_plan::is_in_known_range};

    fn read(text: &str, home: &str) -> Result<String, NumberError> {
        let number = PhoneNumber::parse_in(text, country::by_name(home))?;
        Ok(format!("{} {}", number.country(), number.e164()))
    }

    #[test]
    fn numbers_are_read_as_people_type_them() {
        for (text, home, expected) in [
            ("+49 151 1234-5678", "", "DE +4915112345678"),
            ("+49 (0)151/12345678", "", "DE +4915112345678"),
            ("0049 151 12345678", "", "DE +4915112345678"),
            ("\u{202a}+49\u{a0}151\u{2011}12345678\u{202c}", "", "DE +4915112345678"),
            ("0151 12345678", "de", "DE +4915112345678"),
            ("4915112345678", "DE", "DE +4915112345678"),
            ("＋８６ １３８ ００１３ ８０００", "", "CN +8613800138000"),
            ("13800138000", "CN", "CN +8613800138000"),
            ("1 (202) 555-0143", "US", "US +12025550143"),
            ("011 44 7400 123456", "US", "GB +447400123456"),
            ("8 916 123-45-67", "RU", "RU +79161234567"),
            ("+7 812 123 45 67", "", "RU +78121234567"),
            ("+39 06 1234 5678", "", "IT +390612345678"),
            ("9112345678", "IN", "IN +919112345678"),
            ("٠١٠٠١٢٣٤٥٦٧", "EG", "EG +201001234567"),
            ("๐๘๑ ๒๓๔ ๕๖๗๘", "TH", "TH +66812345678"),
            ("၀၉ ၂၁၂ ၃၄၅၆", "MM", "MM +9592123456"),
            ("\u{61c}+20 100 123 4567", "", "EG +201001234567"),
            ("090\u{30fc}1234\u{2212}5678", "JP", "JP +819012345678"),
        ] {
            assert_eq!(read(text, home).as_deref(), Ok(expected), "{text}");
        }
    }

    #[test]
    fn prefixes_and_exit_codes_are_those_of_the_home_country() {
        for (text, home, expected) in [
            ("011 15-2345-6789", "AR", "AR +5491123456789"),
            ("11 2345-6789", "AR", "AR +5491123456789"),
            ("0 21 11 96123-4567", "BR", "BR +5511961234567"),
            ("55 9612-3456", "BR", "BR +5555996123456"),
            ("11 2345-6789", "BR", "BR +551123456789"),
            ("+52 1 55 1234 5678", "", "MX +525512345678"),
            ("0 321 123 4567", "CO", "CO +573211234567"),
            ("8 029 491-19-11", "BY", "BY +375294911911"),
            ("39 312 345 6789", "IT", "IT +393123456789"),
            ("393 123 4567", "IT", "IT +393931234567"),
            ("010 49 151 12345678", "JP", "DE +4915112345678"),
            ("8 10 49 151 12345678", "RU", "DE +4915112345678"),
            ("0011 49 151 12345678", "AU", "DE +4915112345678"),
            ("001 65 9123 4567", "TH", "SG +6591234567"),
            ("0049 151 12345678", "TH", "DE +4915112345678"),
            ("+0049 151 12345678", "", "DE +4915112345678"),
        ] {
            assert_eq!(read(text, home).as_deref(), Ok(expected), "{text}");
        }
    }

    #[test]
    fn the_example_of_every_plan_is_read_in_its_usual_forms() {
        for region in PHONE_NUMBER_UTIL.get_supported_regions() {
            let home = region.to_string();
            let example = PHONE_NUMBER_UTIL
                .get_example_number_for_type_and_region(region, PhoneNumberType::Mobile);
            let (Some(home), Ok(example)) = (country::by_name(&home), example) else { continue };

            let e164 = example.to_string();
            let national = example.format_as(PhoneNumberFormat::National).replace('~', "");
            for text in [&e164, &e164[1..], &e164.replace('+', "00"), &national] {
                let number = PhoneNumber::parse_in(text, Some(home));
                assert_eq!(number.map(|it| it.e164()).as_ref(), Ok(&e164), "{text} in {home}");
            }
        }
    }

    #[test]
    fn a_range_that_the_plans_do_not_know_is_accepted_in_its_country() {
        for (text, home, expected) in [
            ("+86 14000000000", "", "CN +8614000000000"),
            ("06 00 00 00 00", "NL", "NL +31600000000"),
            ("+1 999 555 0143", "", "US +19995550143"),
            ("+262 639 80 00 00", "", "YT +262639800000"),
            ("0269 48 85 45", "YT", "YT +262269488545"),
        ] {
            let number = read(text, home).unwrap();
            assert_eq!(number, expected);
            assert!(!is_in_known_range(&number[3..]), "{text} is known by now: take another");
        }
    }

    #[test]
    fn a_stored_number_keeps_its_spelling_and_knows_the_other() {
        for pair in [["+541123456789", "+5491123456789"], ["+551187654321", "+5511987654321"]] {
            for [stored, other] in [pair, [pair[1], pair[0]]] {
                let number = PhoneNumber::from_stored(stored).unwrap();
                let spellings = number.spellings();
                let spellings = Vec::from_iter(spellings.iter().map(PhoneNumber::stored_e164));
                assert_eq!(spellings, [stored, other]);
                assert_eq!(number.e164(), pair[1]);
            }
        }
        for single in ["+5511921234567", "+551123456789", "+4915112345678"] {
            assert_eq!(PhoneNumber::from_stored(single).unwrap().spellings().len(), 1);
        }
    }

    #[test]
    fn countries_that_share_a_calling_code_are_told_apart() {
        let countries =
            ["+14165550143", "+18765550143", "+18095550143", "+77011234567", "+447624123456"];
        let countries =
            countries.map(|text| PhoneNumber::parse(text).unwrap().country().to_string());
        assert_eq!(countries, ["CA", "JM", "DO", "KZ", "IM"]);
        assert_eq!(read("416 555 0143", "US").unwrap(), "CA +14165550143");
        assert_eq!(read("+358 18 1234567", "").unwrap(), "FI +358181234567");
    }

    #[test]
    fn what_is_no_number_is_refused_with_its_cause() {
        for (text, expected) in [
            (" ", "is missing"),
            ("+49 151 CALL", "only digits"),
            ("49+151", "only digits"),
            ("0151 12345678", "must begin with +"),
            ("+881 612345678", "belongs to no country"),
            ("+1 202 555 014", "too short for US"),
            ("+86 138001380001", "too long for CN"),
            ("+33 06 12 34 56 7", "too short for FR"),
            ("+49 30 1234 5678 9012", "too long for DE"),
        ] {
            assert!(read(text, "").unwrap_err().to_string().contains(expected), "{text}");
        }
    }

    #[test]
    fn only_the_last_digits_are_shown_or_compared() {
        let number = PhoneNumber::parse("+4915112345678").unwrap();
        assert_eq!(
            (format!("{number:?}"), number.prefix()),
            ("+49…678".into(), "+491511234".into())
        );
        assert_eq!(suffix("015112345678"), suffix(&number.e164()));
        assert_eq!((suffix("Stoa"), suffix("4455")), (None, None));
    }
}
