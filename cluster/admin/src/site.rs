//! Where a node is.

use std::time::Duration;

use serde::{Deserialize, Serialize};

const EARTH_RADIUS_KM: f64 = 6_371.0;

/// Where a node is, by its configuration. It crosses the mesh, so new fields need defaults.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Site {
    /// The name of its region.
    pub region: Option<String>,
    /// The only address of the node that callers without a token are told.
    pub public_url: Option<String>,
    /// Its place on the globe.
    pub coordinates: Option<Coordinates>,
}

/// A node's answer to a survey. It crosses the mesh, so new fields need defaults.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct SiteReport {
    /// Where the node is.
    pub(crate) site: Site,
    /// Whether its `/readyz` passes.
    pub(crate) is_ready: bool,
    /// Measured by the node that asks.
    #[serde(skip)]
    pub(crate) round_trip: Option<Duration>,
}

/// A place on the globe, in degrees.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Coordinates {
    latitude: f64,
    longitude: f64,
}

impl Coordinates {
    /// The place, or `None` if neither half is given.
    ///
    /// # Errors
    /// One half is missing or out of range. The text begins with its name.
    pub fn new(
        latitude: Option<f64>,
        longitude: Option<f64>,
    ) -> Result<Option<Self>, &'static str> {
        if latitude.is_none() && longitude.is_none() {
            return Ok(None);
        }

        let latitude = latitude.ok_or("latitude is missing beside the longitude")?;
        let longitude = longitude.ok_or("longitude is missing beside the latitude")?;
        if !(-90.0..=90.0).contains(&latitude) {
            return Err("latitude must be from -90 to 90");
        }
        if !(-180.0..=180.0).contains(&longitude) {
            return Err("longitude must be from -180 to 180");
        }
        Ok(Some(Self { latitude, longitude }))
    }

    /// The great-circle distance, by the spherical law of cosines.
    #[expect(clippy::cast_possible_truncation, reason = "it is at most 20 016")]
    pub(crate) fn distance_km(self, other: Self) -> u32 {
        let (sin, cos) = self.latitude.to_radians().sin_cos();
        let (other_sin, other_cos) = other.latitude.to_radians().sin_cos();
        let longitudes_apart = (self.longitude - other.longitude).to_radians();
        let cosine = sin * other_sin + cos * other_cos * longitudes_apart.cos();

        // Rounding may take it just beyond 1.
        (cosine.clamp(-1.0, 1.0).acos() * EARTH_RADIUS_KM).round() as u32
    }
}
