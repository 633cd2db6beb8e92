//! Dialled digits as the numbering plans of libphonenumber read them.
//!
//! Only its length can refuse a number for SMS: ranges open faster than the plans are updated.
//! The ranges decide among several readings, and among the countries of one calling code.

use rlibphonenumber::{
    NumberLengthType, PHONE_NUMBER_UTIL as PLANS, ParseError, PhoneNumber as ParsedNumber,
    PhoneNumberType, Region, ValidationError,
};
use state_chat::sms::Country;

use crate::sms::{country, number::NumberError};

/// Most digits of a number with its calling code (ITU-T E.164, section 6.1).
const DIGITS_MAX: usize = 15;
/// Few mobile numbers are longer without their calling code.
const USUAL_NATIONAL_DIGITS_MAX: usize = 10;
const MEXICO: i32 = 52;

/// Reads the digits that follow a plus.
pub(crate) fn read_international(digits: &str) -> Result<ParsedNumber, NumberError> {
    let (code, _) = split_calling_code(digits).ok_or(NumberError::UnknownCountry)?;
    let country = main_country(code).ok_or(NumberError::UnknownCountry)?;
    check(PLANS.parse(format!("+{digits}"), None), country)
}

/// Reads digits as they are dialled in the country `home`. Everywhere, `00` may stand for the plus,
/// and the country's own calling code may lack it.
pub(crate) fn read_dialled(
    digits: &str,
    home: Option<Country>,
) -> Result<ParsedNumber, NumberError> {
    let mut readings = Vec::from_iter(digits.strip_prefix("00").map(read_international));
    if let Some(home) = home {
        readings.push(check(PLANS.parse(digits, region_of(home)), home));
        if calling_code(home).is_some_and(|code| digits.starts_with(&code.to_string())) {
            let place = if digits.len() > USUAL_NATIONAL_DIGITS_MAX { 0 } else { readings.len() };
            readings.insert(place, read_international(digits));
        }
    }

    // Of equally likely readings, the first wins.
    let rank = |reading: &Result<ParsedNumber, NumberError>| match reading {
        Ok(number) => match number.get_type() {
            PhoneNumberType::Mobile | PhoneNumberType::FixedLineOrMobile => 0,
            PhoneNumberType::Unknown => 2,
            _ => 1,
        },
        Err(_) => 3,
    };
    readings.into_iter().min_by_key(rank).unwrap_or(Err(NumberError::NotInternational))
}

/// Accepts the lengths from a country's shortest to its longest fixed or mobile number.
fn check(
    parsed: Result<ParsedNumber, ParseError>,
    expected: Country,
) -> Result<ParsedNumber, NumberError> {
    let mut number = parsed.map_err(|error| match error {
        ParseError::InvalidCountryCode => NumberError::UnknownCountry,
        ParseError::TooLongNsn => NumberError::TooLong(expected),
        _ => NumberError::TooShort(expected),
    })?;

    // Mexico dropped the 1 before mobile numbers in 2019, but address books and carriers have it.
    if number.country_code == MEXICO && number.national_number / 10_000_000_000 == 1 {
        number.national_number %= 10_000_000_000;
    }

    let country = main_country(number.country_code).ok_or(NumberError::UnknownCountry)?;
    let mut national = number.get_national_significant_number();
    if national.starts_with("00") {
        return Err(NumberError::TooShort(country));
    }
    // The library leaves a trunk prefix in place if too little follows it, also where it takes the
    // next digit for a carrier code, as in Colombia.
    if national.starts_with('0') && has_trunk_zero(country) {
        national.remove(0);
        number.italian_leading_zero = None;
    }
    if number.country_code.to_string().len() + national.len() > DIGITS_MAX {
        return Err(NumberError::TooLong(country));
    }

    let kind = PhoneNumberType::FixedLineOrMobile;
    match PLANS.is_possible_number_for_type_with_reason(&number, kind) {
        Ok(NumberLengthType::IsPossible) | Err(ValidationError::InvalidLength) => Ok(number),
        Ok(NumberLengthType::IsPossibleLocalOnly) | Err(ValidationError::TooShort) => {
            Err(NumberError::TooShort(country))
        }
        Err(ValidationError::TooLong) => Err(NumberError::TooLong(country)),
        Err(ValidationError::InvalidCountryCode) => Err(NumberError::UnknownCountry),
    }
}

/// Whether a 0 before the country's numbers is a prefix. The library shows this only by parsing.
fn has_trunk_zero(country: Country) -> bool {
    let example = region_of(country).and_then(|region| PLANS.get_example_number(region).ok());
    example.is_some_and(|example| {
        let national = example.get_national_significant_number();
        let parsed = PLANS.parse(format!("+{}0{national}", example.country_code), None);
        parsed.is_ok_and(|parsed| parsed.get_national_significant_number() == national)
    })
}

/// The calling code that international digits begin with, and the rest.
pub(crate) fn split_calling_code(digits: &str) -> Option<(i32, &str)> {
    (1..=3).find_map(|length| {
        let (code, national) = digits.split_at_checked(length)?;
        let code = code.parse().ok().filter(|_| !code.starts_with('0'))?;
        PLANS.get_region_for_country_code(code).map(|_| (code, national))
    })
}

/// The country of a number. A range that the plans do not know belongs to the country of its area
/// code. Territories that `sms.countries` cannot name, such as Åland, count as their main country.
pub(crate) fn country_of(code: i32, national: &str) -> Option<Country> {
    if PLANS.get_regions_for_country_calling_code(code)?.len() == 1 {
        return main_country(code);
    }
    let region =
        |national: &str| PLANS.parse(format!("+{code}{national}"), None).ok()?.get_region_code();
    // An area nearly always has a known range that begins with one of these digits.
    let region_of_area = || {
        let (area, rest) = national.split_at_checked(3)?;
        ["2", "6"].into_iter().find_map(|digit| region(&[area, &digit.repeat(rest.len())].concat()))
    };
    region(national).or_else(region_of_area).and_then(country_in).or_else(|| main_country(code))
}

/// Whether a number in E.164 lies in a range that the plans know.
pub(crate) fn is_in_known_range(e164: &str) -> bool {
    PLANS.parse(e164, None).is_ok_and(|number| number.is_valid())
}

/// What is behind a number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Line {
    Fixed,
    /// A mobile phone, or either where the plan does not tell them apart.
    MaybeMobile,
    /// Premium rate, shared cost, toll free, a pager, a number that forwards, and the like.
    Service,
    Unknown,
}

/// What is behind a number in E.164.
pub(crate) fn line_of(e164: &str) -> Line {
    match PLANS.parse(e164, None).map(|number| number.get_type()) {
        Ok(PhoneNumberType::FixedLine) => Line::Fixed,
        Ok(PhoneNumberType::Mobile | PhoneNumberType::FixedLineOrMobile) => Line::MaybeMobile,
        Ok(PhoneNumberType::Unknown) | Err(_) => Line::Unknown,
        Ok(_) => Line::Service,
    }
}

/// The ASCII form of a decimal digit of any script.
pub(crate) fn ascii_digit(c: char) -> Option<char> {
    PLANS.normalize_digits_only(c.to_string()).chars().next()
}

/// A country's calling code.
pub(crate) fn calling_code(country: Country) -> Option<i32> {
    PLANS.get_country_code_for_region(region_of(country)?)
}

/// `None` for the codes of satellite and global services.
fn main_country(calling_code: i32) -> Option<Country> {
    country_in(PLANS.get_region_for_country_code(calling_code)?)
}

fn country_in(region: Region) -> Option<Country> {
    country::by_name(region.as_region_str().as_str())
}

fn region_of(country: Country) -> Option<Region> {
    Region::from_code(&country.to_string()).ok()
}
