//! Tests of AMF0 encoding and decoding.

use proptest::prelude::*;

use super::{AmfError, DEPTH_MAX, VALUES_MAX, Value, fields, read_all, write_all};

fn values() -> impl Strategy<Value = Value> {
    let leaf = prop_oneof![
        (-1e9_f64..1e9).prop_map(Value::Number),
        any::<bool>().prop_map(Value::Bool),
        ".{0,8}".prop_map(Value::Text),
        (0_f64..1e12).prop_map(Value::Date),
        Just(Value::Null),
        Just(Value::Undefined),
    ];
    leaf.prop_recursive(4, 32, 5, |inner| {
        let named = || prop::collection::vec(("[a-z]{1,8}", inner.clone()), 0..5);
        prop_oneof![
            named().prop_map(Value::Object),
            named().prop_map(Value::Map),
            prop::collection::vec(inner.clone(), 0..5).prop_map(Value::List),
        ]
    })
}

proptest! {
    #[test]
    fn what_is_written_is_read_back(list in prop::collection::vec(values(), 0..5)) {
        prop_assert_eq!(read_all(&write_all(&list)), Ok(list));
    }

    #[test]
    fn no_bytes_upset_the_reader(data in prop::collection::vec(any::<u8>(), 0..300)) {
        let _ = read_all(&data);
    }
}

#[test]
fn a_text_beyond_65535_bytes_is_a_long_one() {
    let text = Value::Text("x".repeat(70_000));
    let bytes = write_all(std::slice::from_ref(&text));
    assert_eq!(bytes[0], 0x0C);
    assert_eq!(read_all(&bytes), Ok(vec![text]));
}

#[test]
fn depth_and_number_of_values_are_bounded() {
    let mut deep = Value::Null;
    for _ in 0..=DEPTH_MAX {
        deep = Value::List(vec![deep]);
    }
    assert_eq!(read_all(&write_all(&[deep])), Err(AmfError::TooMany));
    assert_eq!(read_all(&[5; VALUES_MAX + 1]), Err(AmfError::TooMany));
    assert_eq!(read_all(&[5; VALUES_MAX]).map(|values| values.len()), Ok(VALUES_MAX));
    // A list that claims four billion values and has none.
    assert_eq!(read_all(&[0x0A, 0xFF, 0xFF, 0xFF, 0xFF]), Err(AmfError::Short));
}

#[test]
fn a_map_whose_end_mark_is_missing_ends_with_the_message() {
    let map = Value::Map(fields([("width", 1280.0.into())]));
    let bytes = write_all(std::slice::from_ref(&map));
    assert_eq!(read_all(&bytes[..bytes.len() - 3]), Ok(vec![map]));
}

#[test]
fn a_value_in_amf3_ends_the_command_without_harm() {
    assert_eq!(read_all(&[5, 0x11, 10, 11, 1]), Ok(vec![Value::Null, Value::Undefined]));
}
