//! Link conditions as command-line flags.

use core::time::Duration;

use clap::{Args, Parser, ValueEnum};
use proto::unit::Bitrate;

use crate::link::{LinkParams, Loss};

/// What happens to packets.
#[derive(Args, Clone, Debug, PartialEq, Eq)]
pub struct LinkConditions {
    /// Percent of the packets that get lost.
    #[arg(long, value_parser = permille, default_value = "0")]
    pub loss: u64,
    /// Losses come in spells of so many milliseconds on average, not one by one.
    #[arg(long)]
    pub spell: Option<u64>,
    /// One-way delay in milliseconds.
    #[arg(long, default_value_t = 0)]
    pub delay: u64,
    /// Packets are held up by up to so many milliseconds.
    #[arg(long, default_value_t = 0)]
    pub jitter: u64,
    /// Packets that are held up overtake each other.
    #[arg(long)]
    pub reorder: bool,
    /// Kilobits a second that get through.
    #[arg(long)]
    pub rate: Option<u64>,
    /// Milliseconds that packets wait at most where the rate is limited.
    #[arg(long, default_value_t = 300)]
    pub queue: u64,
    /// Percent of the packets that arrive twice.
    #[arg(long, value_parser = permille, default_value = "0")]
    pub duplicate: u64,
    /// Nothing gets through for the second of these milliseconds, each time the first have passed.
    #[arg(long, num_args = 2, value_names = ["EVERY", "FOR"])]
    pub outage: Option<Vec<u64>>,
    /// Only this direction is bad; the other has nothing but the delay.
    #[arg(long, value_enum)]
    pub only: Option<Direction>,
}

/// A direction, as the clients see it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Direction {
    /// Towards the node.
    Up,
    /// From the node.
    Down,
}

impl LinkConditions {
    /// Reads the same words as stand on the command line.
    ///
    /// # Errors
    ///
    /// A word is not understood.
    pub fn read(line: &str) -> Result<Self, clap::Error> {
        #[derive(Parser)]
        #[command(no_binary_name = true, disable_help_flag = true)]
        struct Line {
            #[command(flatten)]
            weather: LinkConditions,
        }
        Line::try_parse_from(line.split_whitespace()).map(|line| line.weather)
    }

    /// The terms of one direction.
    #[must_use]
    pub fn params(&self, direction: Direction) -> LinkParams {
        let ms = Duration::from_millis;
        let delay = ms(self.delay);
        if self.only.is_some_and(|only| only != direction) {
            return LinkParams { delay, ..LinkParams::default() };
        }
        let permille = self.loss;
        LinkParams {
            delay,
            loss: self.spell.map_or(Loss::Independent(permille), |spell| Loss::Bursty {
                permille,
                spell: ms(spell),
            }),
            jitter: ms(self.jitter),
            is_ordered: !self.reorder,
            rate: self.rate.map(Bitrate::from_kbps),
            queue: ms(self.queue),
            duplicated: self.duplicate,
            outage: self.outage.as_deref().and_then(|times| match times {
                [every, lasting] => Some((ms(*every), ms(*lasting))),
                _ => None,
            }),
        }
    }
}

/// Reads percent with at most one decimal into thousandths.
fn permille(text: &str) -> Result<u64, String> {
    let (whole, tenths) = text.split_once('.').unwrap_or((text, "0"));
    let value = match (whole.parse::<u64>(), tenths.parse::<u64>()) {
        (Ok(whole), Ok(tenths)) if tenths < 10 => whole.saturating_mul(10) + tenths,
        _ => return Err("percent with at most one decimal".into()),
    };
    if value > 1000 { Err("more than 100 percent".into()) } else { Ok(value) }
}

#[cfg(test)]
mod tests {
    use core::time::Duration;

    use proto::unit::Bitrate;

    use super::{Direction, LinkConditions};
    use crate::link::{LinkParams, Loss};

    #[test]
    fn a_line_says_what_happens_in_each_direction() {
        let weather = LinkConditions::read("--loss 2.5 --delay 50 --rate 750 --only down").unwrap();
        let delay = Duration::from_millis(50);
        assert_eq!(weather.params(Direction::Up), LinkParams { delay, ..LinkParams::default() });
        let down = weather.params(Direction::Down);
        assert_eq!((down.loss, down.rate), (Loss::Independent(25), Some(Bitrate::from_kbps(750))));
        assert!(LinkConditions::read("--loss 101").is_err());
        assert!(LinkConditions::read("--los 1").is_err());
    }
}
