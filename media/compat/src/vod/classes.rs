//! Categories as classes, which have numbers.

use media_library::{AssetCategory, api::id};
use serde_json::{Value, json};

use crate::Failure;

/// The class of assets without a category.
const NONE: i64 = 0;
/// The parent of a class at the top.
const TOP: i64 = -1;
/// Numbers from here on are derived from ids. Twice as much is still exact in JavaScript.
const DERIVED_FROM: i64 = 1 << 48;

/// A library's categories.
pub(super) struct Classes(pub(super) Vec<AssetCategory>);

impl Classes {
    /// The category with a number, which the request has in `field`.
    pub(super) fn find(&self, number: i64, field: &str) -> Result<&AssetCategory, Failure> {
        let found = self.0.iter().find(|category| number_of(&category.id) == number);
        found.ok_or_else(|| Failure::invalid("there is no such class").within(field))
    }

    /// The id of an asset's category; `None` for 0.
    pub(super) fn id(&self, number: i64, field: &str) -> Result<Option<String>, Failure> {
        (number != NONE).then(|| Ok(self.find(number, field)?.id.clone())).transpose()
    }

    /// The id of a category's parent; `None` for -1.
    pub(super) fn parent(&self, number: i64) -> Result<Option<String>, Failure> {
        if number == TOP { Ok(None) } else { self.id(number, "ParentId") }
    }

    /// `ClassId`, `ClassName` and `ClassPath` of an asset.
    pub(super) fn of_asset(&self, id: Option<&str>) -> Value {
        match self.0.iter().find(|category| Some(category.id.as_str()) == id) {
            Some(AssetCategory { id, name, path, .. }) => {
                json!({"ClassId": number_of(id), "ClassName": name, "ClassPath": path.join("-")})
            }
            None => json!({"ClassId": NONE, "ClassName": "", "ClassPath": ""}),
        }
    }

    /// The answer of `DescribeAllClass`.
    pub(super) fn describe(&self) -> Value {
        let describe = |AssetCategory { id, name, parent, path, .. }: &AssetCategory| {
            let children = self.0.iter().filter(|other| other.parent.as_ref() == Some(id));
            json!({
                "ClassId": number_of(id),
                "ParentId": parent.as_deref().map_or(TOP, number_of),
                "Name": name,
                "ClassName": name,
                "Level": path.len().saturating_sub(1),
                "SubClassIdSet": children.map(|child| number_of(&child.id)).collect::<Value>(),
            })
        };
        json!({"ClassInfoSet": self.0.iter().map(describe).collect::<Value>()})
    }
}

/// A category's id if that is a number, or else one that is derived from it.
pub(super) fn number_of(id: &str) -> i64 {
    let is_plain = |number: &i64| (1..DERIVED_FROM).contains(number) && number.to_string() == id;
    id.parse().ok().filter(is_plain).unwrap_or_else(|| {
        let digits = id::derived("", &[id.as_bytes()]);
        let first = digits.get(1..13).and_then(|digits| i64::from_str_radix(digits, 16).ok());
        DERIVED_FROM + first.unwrap_or_default()
    })
}
