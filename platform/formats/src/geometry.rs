//! Sizes and orientations of images.

/// Width and height in pixels.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Size {
    /// From left to right.
    pub width: u32,
    /// From top to bottom.
    pub height: u32,
}

impl Size {
    /// `None` if a side is zero.
    pub fn new(width: u32, height: u32) -> Option<Self> {
        (width > 0 && height > 0).then_some(Self { width, height })
    }

    /// Width times height.
    pub fn pixels(self) -> u64 {
        u64::from(self.width) * u64::from(self.height)
    }

    /// The longer side.
    pub fn side(self) -> u32 {
        self.width.max(self.height)
    }

    /// Shrinks to fit a square of `side`, keeping the proportions and at least a pixel each way.
    pub fn fit(self, side: u32) -> Self {
        let longer = u64::from(self.side().max(side).max(1));
        let shrink = |length| {
            let rounded = (u64::from(length) * u64::from(side) + longer / 2) / longer;
            u32::try_from(rounded).unwrap_or(side).max(1)
        };
        Self { width: shrink(self.width), height: shrink(self.height) }
    }
}

/// A rectangle in an image.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Region {
    /// Its first column.
    pub x: u32,
    /// Its first row.
    pub y: u32,
    pub size: Size,
}

impl Region {
    /// The whole of an image.
    pub const fn whole(size: Size) -> Self {
        Self { x: 0, y: 0, size }
    }

    pub(crate) const fn is_at_origin(self) -> bool {
        self.x == 0 && self.y == 0
    }

    /// The same part of an image that is scaled `from` one size `to` another; at least a pixel.
    pub fn scaled(self, from: Size, to: Size) -> Self {
        let scale = |at: u32, from: u32, to: u32| {
            let from = u64::from(from.max(1));
            u32::try_from((u64::from(at) * u64::from(to) + from / 2) / from).unwrap_or(u32::MAX)
        };
        // Edges are scaled instead of lengths, so that neighbours stay neighbours.
        let x = scale(self.x, from.width, to.width);
        let y = scale(self.y, from.height, to.height);
        let right = scale(self.x.saturating_add(self.size.width), from.width, to.width);
        let bottom = scale(self.y.saturating_add(self.size.height), from.height, to.height);
        Self { x, y, size: Size { width: (right - x).max(1), height: (bottom - y).max(1) } }
    }
}

/// How stored pixels are shown: first transposed, then flipped. The default leaves them as stored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Orientation {
    /// Rows become columns.
    pub transposes: bool,
    /// Left and right change places.
    pub flips_x: bool,
    /// Top and bottom change places.
    pub flips_y: bool,
}

impl Orientation {
    /// From Exif's tag 0x0112, 1 to 8; other values leave the image as stored.
    pub fn from_exif(value: u16) -> Self {
        Self {
            transposes: matches!(value, 5..=8),
            flips_x: matches!(value, 2 | 3 | 6 | 7),
            flips_y: matches!(value, 3 | 4 | 7 | 8),
        }
    }

    /// The value of Exif's tag, 1 to 8.
    pub fn to_exif(self) -> u16 {
        (1..=8).find(|value| Self::from_exif(*value) == self).unwrap_or(1)
    }

    /// This, followed by a quarter turn anticlockwise.
    pub(crate) const fn turned_left(self) -> Self {
        Self { transposes: !self.transposes, flips_x: self.flips_y, flips_y: !self.flips_x }
    }

    /// The size at which an image of the `stored` size is shown.
    pub const fn upright(self, stored: Size) -> Size {
        if self.transposes { Size { width: stored.height, height: stored.width } } else { stored }
    }

    /// Where a `region` within an image of the `upright` size is stored.
    pub(crate) fn stored_region(self, upright: Size, region: Region) -> Region {
        let Region { x, y, size } = region;
        let first = self.stored_position(upright, x, y);
        let last = self.stored_position(upright, x + size.width - 1, y + size.height - 1);
        Region { x: first.0.min(last.0), y: first.1.min(last.1), size: self.upright(size) }
    }

    /// The stored column and row of the pixel shown at `x`, `y` in an image of the `upright` size.
    pub const fn stored_position(self, upright: Size, x: u32, y: u32) -> (u32, u32) {
        let x = if self.flips_x { upright.width.saturating_sub(x + 1) } else { x };
        let y = if self.flips_y { upright.height.saturating_sub(y + 1) } else { y };
        if self.transposes { (y, x) } else { (x, y) }
    }
}
