//! Egress logo and background images: REST conversion, and a check that this node has the files.

use std::path::Path;

use cluster_http::Error;
use platform_http::protojson::pb;
use proto::{
    egress::{
        Canvas, Corner, Logo,
        spec::{IMAGE_BYTES_MAX, is_plain_name},
    },
    error::ErrorCode,
};
use rooms_signal::node_api::NodeError;
use serde_json::{Map, Value};
use tokio::{fs::File, io::AsyncReadExt as _};

use super::spec::small;

/// Default logo width, in percent of the canvas.
const LOGO_PERCENT: u8 = 12;
/// What PNG and JPEG files begin with.
const MAGIC_BYTES: [&[u8]; 2] = [b"\x89PNG", b"\xFF\xD8\xFF"];

/// Applies the given fields to a canvas. `fields` distinguishes null from absent.
pub(super) fn apply(
    canvas: &mut Canvas,
    given: &pb::BypassSpec,
    fields: &Map<String, Value>,
) -> Result<(), Error> {
    if fields.contains_key("backgroundImage") {
        canvas.backdrop = given.background_image.clone().filter(|name| !name.is_empty());
    }
    if fields.contains_key("logo") {
        let changed =
            super::spec::object_over(fields.get("logo"), canvas.logo.as_ref().map(to_wire))?;
        canvas.logo = changed.as_ref().map(logo).transpose()?;
    }
    Ok(())
}

fn logo(given: &pb::BypassLogo) -> Result<Logo, Error> {
    Ok(Logo {
        image: given.image.clone(),
        corner: match given.corner.as_str() {
            "" | "top_left" => Corner::TopLeft,
            "top_right" => Corner::TopRight,
            "bottom_left" => Corner::BottomLeft,
            "bottom_right" => Corner::BottomRight,
            _ => {
                let wrong = "corner is none of top_left, top_right, bottom_left, bottom_right";
                return Err(Error::Malformed(wrong));
            }
        },
        width_percent: small(given.size, LOGO_PERCENT)?,
        opacity_percent: small(given.opacity, 100)?,
    })
}

pub(super) fn to_wire(logo: &Logo) -> pb::BypassLogo {
    pb::BypassLogo {
        image: logo.image.clone(),
        corner: match logo.corner {
            Corner::TopLeft => "top_left",
            Corner::TopRight => "top_right",
            Corner::BottomLeft => "bottom_left",
            Corner::BottomRight => "bottom_right",
        }
        .to_owned(),
        size: logo.width_percent.into(),
        opacity: logo.opacity_percent.into(),
    }
}

/// Rejects images that this node lacks. Another node may run the egress; images missing there are
/// reported in its status.
pub(super) async fn check(folder: &Path, given: &pb::BypassSpec) -> Result<(), Error> {
    let logo = given.logo.as_ref().map(|logo| &logo.image);
    for name in given.background_image.iter().chain(logo).filter(|name| !name.is_empty()) {
        // Invalid file names are rejected later, by spec validation.
        if is_plain_name(name) && !is_image(&folder.join(name)).await {
            let message = format!(
                "there is no PNG or JPEG file {name} of up to 4 MB in the node's image directory"
            );
            return Err(NodeError::new(ErrorCode::MixSpecInvalid, message).into());
        }
    }
    Ok(())
}

async fn is_image(path: &Path) -> bool {
    let Ok(mut file) = File::open(path).await else { return false };
    let mut beginning = [0; 4];
    let is_small = file.metadata().await.is_ok_and(|data| data.len() <= IMAGE_BYTES_MAX);
    is_small
        && file.read_exact(&mut beginning).await.is_ok()
        && MAGIC_BYTES.iter().any(|known| beginning.starts_with(known))
}
