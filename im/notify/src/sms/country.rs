//! The countries that SMS can go to, and their time zones.

use state_chat::sms::Country;

const TABLE: &str = include_str!("time_zones.txt");

/// Each country's ISO 3166 code, and its zones with commas between them.
fn rows() -> impl Iterator<Item = (&'static str, &'static str)> {
    TABLE.lines().filter(|line| !line.starts_with('#')).filter_map(|line| line.split_once(' '))
}

/// A country by its ISO 3166 code, in any case.
pub(crate) fn by_name(name: &str) -> Option<Country> {
    let (code, _) = rows().find(|(code, _)| code.eq_ignore_ascii_case(name.trim()))?;
    Some(Country(code.as_bytes().try_into().ok()?))
}

/// The IANA names of a country's westernmost and easternmost zone, or of its only one.
pub(crate) fn time_zones(country: Country) -> impl Iterator<Item = &'static str> {
    let row = rows().find(|(code, _)| code.as_bytes() == country.0);
    row.into_iter().flat_map(|(_, zones)| zones.split(','))
}

#[cfg(test)]
mod tests {
    use super::{by_name, rows, time_zones};
    use crate::sms::numbering_plan;

    #[test]
    fn every_country_has_known_time_zones_and_a_calling_code() {
        for (code, _) in rows() {
            let country = by_name(code).unwrap();
            assert!(time_zones(country).all(|name| jiff::tz::TimeZone::get(name).is_ok()));
            assert!(numbering_plan::calling_code(country).is_some(), "{code}");
        }
    }
}
