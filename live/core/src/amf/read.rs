//! AMF0 decoder.

use super::{DEPTH_MAX, VALUES_MAX, Value};

/// Why values could not be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AmfError {
    /// The bytes end inside a value.
    #[error("truncated AMF value")]
    Short,
    /// No value begins with this byte.
    #[error("unknown AMF type marker {0}")]
    Unknown(u8),
    /// More than [`DEPTH_MAX`] or [`VALUES_MAX`].
    #[error("too many AMF values")]
    TooMany,
}

/// The values of a command or data message. A value in AMF3 ends them: its length cannot be known
/// without reading it, and no command needs what follows it.
///
/// # Errors
/// What is there is not AMF0, or too much.
pub fn read_all(data: &[u8]) -> Result<Vec<Value>, AmfError> {
    let mut reader = Reader { data, left: VALUES_MAX };
    let mut values = Vec::new();
    while !reader.data.is_empty() {
        values.push(reader.value(0)?);
    }
    Ok(values)
}

struct Reader<'a> {
    data: &'a [u8],
    /// How many values may still come.
    left: usize,
}

impl<'a> Reader<'a> {
    fn value(&mut self, depth: usize) -> Result<Value, AmfError> {
        self.left = self.left.checked_sub(1).ok_or(AmfError::TooMany)?;
        if depth > DEPTH_MAX {
            return Err(AmfError::TooMany);
        }
        Ok(match self.byte()? {
            0x00 => Value::Number(self.number()?),
            0x01 => Value::Bool(self.byte()? != 0),
            0x02 => Value::Text(self.text()?),
            0x03 => Value::Object(self.fields(depth)?),
            0x05 => Value::Null,
            // Undefined, and "unsupported".
            0x06 | 0x0D => Value::Undefined,
            // A reference to an earlier object; its value is never needed.
            0x07 => {
                self.take(2)?;
                Value::Undefined
            }
            0x08 => {
                // The count that stands here is often wrong; the end is marked.
                self.take(4)?;
                Value::Map(self.fields(depth)?)
            }
            0x0A => self.list(depth)?,
            0x0B => {
                let date = self.number()?;
                self.take(2)?;
                Value::Date(date)
            }
            // A long text, and XML.
            0x0C | 0x0F => Value::Text(self.long_text()?),
            0x10 => {
                self.text()?;
                Value::Object(self.fields(depth)?)
            }
            0x11 => {
                self.data = &[];
                Value::Undefined
            }
            unknown => return Err(AmfError::Unknown(unknown)),
        })
    }

    fn fields(&mut self, depth: usize) -> Result<Vec<(String, Value)>, AmfError> {
        let mut fields = Vec::new();
        // Some encoders leave the end mark of the last map away.
        while !self.data.is_empty() {
            if let Some(rest) = self.data.strip_prefix(&[0, 0, 9]) {
                self.data = rest;
                break;
            }
            fields.push((self.text()?, self.value(depth + 1)?));
        }
        Ok(fields)
    }

    fn list(&mut self, depth: usize) -> Result<Value, AmfError> {
        let count = u32::from_be_bytes(self.array()?);
        // Each value takes a byte or more: a false count ends with the bytes.
        let values = (0..count).map(|_| self.value(depth + 1)).collect::<Result<_, _>>()?;
        Ok(Value::List(values))
    }

    fn text(&mut self) -> Result<String, AmfError> {
        let len = u16::from_be_bytes(self.array()?);
        self.take(len.into()).map(|text| String::from_utf8_lossy(text).into_owned())
    }

    fn long_text(&mut self) -> Result<String, AmfError> {
        let len =
            usize::try_from(u32::from_be_bytes(self.array()?)).map_err(|_| AmfError::Short)?;
        self.take(len).map(|text| String::from_utf8_lossy(text).into_owned())
    }

    fn number(&mut self) -> Result<f64, AmfError> {
        self.array().map(f64::from_be_bytes)
    }

    fn byte(&mut self) -> Result<u8, AmfError> {
        self.array().map(|[byte]| byte)
    }

    fn array<const N: usize>(&mut self) -> Result<[u8; N], AmfError> {
        let (array, rest) = self.data.split_first_chunk::<N>().ok_or(AmfError::Short)?;
        self.data = rest;
        Ok(*array)
    }

    fn take(&mut self, len: usize) -> Result<&'a [u8], AmfError> {
        let (taken, rest) = self.data.split_at_checked(len).ok_or(AmfError::Short)?;
        self.data = rest;
        Ok(taken)
    }
}
