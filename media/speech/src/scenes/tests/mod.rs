//! Tests of the pure modules, on frames, sounds and audiences that they make up.

mod highlights;
mod naming;
mod parts;
mod shots;

/// Numbers from 0 to 1 that follow from a seed.
struct Dice(u64);

impl Dice {
    fn roll(&mut self) -> f64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let bits = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (bits >> 11) as f64 / (1_u64 << 53) as f64
    }

    fn below(&mut self, end: u32) -> u32 {
        crate::scenes::number::whole((self.roll() * f64::from(end)).floor())
    }
}
