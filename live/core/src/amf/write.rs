//! AMF0 encoder.

use bytes::{BufMut, Bytes, BytesMut};

use super::Value;

/// The values one after the other, as commands and data messages hold them.
#[must_use]
pub fn write_all(values: &[Value]) -> Bytes {
    let mut out = BytesMut::with_capacity(256);
    values.iter().for_each(|value| write(&mut out, value));
    out.freeze()
}

fn write(out: &mut BytesMut, value: &Value) {
    match value {
        Value::Number(number) => {
            out.put_u8(0x00);
            out.put_f64(*number);
        }
        Value::Bool(bool) => out.put_slice(&[0x01, u8::from(*bool)]),
        Value::Text(text) => {
            if let Ok(len) = u16::try_from(text.len()) {
                out.put_u8(0x02);
                out.put_u16(len);
            } else {
                out.put_u8(0x0C);
                out.put_u32(count(text.len()));
            }
            out.put_slice(text.as_bytes());
        }
        Value::Object(fields) => {
            out.put_u8(0x03);
            write_fields(out, fields);
        }
        Value::Map(fields) => {
            out.put_u8(0x08);
            out.put_u32(count(fields.len()));
            write_fields(out, fields);
        }
        Value::List(values) => {
            out.put_u8(0x0A);
            out.put_u32(count(values.len()));
            values.iter().for_each(|value| write(out, value));
        }
        Value::Date(date) => {
            out.put_u8(0x0B);
            out.put_f64(*date);
            out.put_u16(0);
        }
        Value::Null => out.put_u8(0x05),
        Value::Undefined => out.put_u8(0x06),
    }
}

/// Fields with the mark of their end. A name longer than its length can say is left out with its
/// value.
fn write_fields(out: &mut BytesMut, fields: &[(String, Value)]) {
    for (name, value) in fields {
        if let Ok(len) = u16::try_from(name.len()) {
            out.put_u16(len);
            out.put_slice(name.as_bytes());
            write(out, value);
        }
    }
    out.put_slice(&[0, 0, 9]);
}

fn count(len: usize) -> u32 {
    u32::try_from(len).unwrap_or(u32::MAX)
}
