//! G.711 decoder (ITU-T G.711, tables 1 and 2).
//!
//! Each byte is a sign, a segment of three bits and a step of four.

/// The 16-bit sample of a byte of A-law, whose even bits are sent inverted.
pub(crate) fn from_alaw(byte: u8) -> i16 {
    let code = byte ^ 0x55;
    let step = (i16::from(code & 0x0F) << 4) + 8;
    let magnitude = match (code >> 4) & 7 {
        0 => step,
        segment => (step + 0x100) << (segment - 1),
    };
    if code & 0x80 == 0 { -magnitude } else { magnitude }
}

/// The 16-bit sample of a byte of mu-law, all of whose bits are sent inverted.
pub(crate) fn from_mulaw(byte: u8) -> i16 {
    const BIAS: i16 = 0x84;

    let code = !byte;
    let step = (i16::from(code & 0x0F) << 3) + BIAS;
    let magnitude = (step << ((code >> 4) & 7)) - BIAS;
    if code & 0x80 == 0 { magnitude } else { -magnitude }
}

#[cfg(test)]
mod tests {
    use super::{from_alaw, from_mulaw};

    #[test]
    fn the_quietest_and_the_loudest_codes_have_the_values_of_the_tables() {
        assert_eq!([0xD5, 0x55, 0xAA, 0x2A].map(from_alaw), [8, -8, 32_256, -32_256]);
        assert_eq!([0xFF, 0xFE, 0x80, 0x00].map(from_mulaw), [0, 8, 32_124, -32_124]);
    }
}
