//! Results, fields and handles of the import module.

use crate::raw::{self, Tag};
use crate::{Error, Result, Status};
use std::io;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

pub const INVOCATION: i32 = 0;
pub const LATEST_CALL: i32 = -1;
pub const ABSENT: i32 = Status::Absent as i32;
const FIRST_BYTES: usize = 256;

/// Calls an import. An argument in brackets is passed as its address and length.
macro_rules! import {
    ($name:ident($($arguments:tt)*)) => { import!(@$name [] $($arguments)*,) };
    (@$name:ident [$($done:tt)*] $(,)?) => {
        // SAFETY: the node uses only the given ranges, and only during the call.
        unsafe { $crate::raw::$name($($done)*) }
    };
    (@$name:ident [$($done:tt)*] [mut $bytes:ident], $($rest:tt)*) => {
        import!(@$name [$($done)* $bytes.as_mut_ptr(), $bytes.len(),] $($rest)*)
    };
    (@$name:ident [$($done:tt)*] [$bytes:expr], $($rest:tt)*) => {{
        let bytes: &[u8] = $bytes.as_ref();
        import!(@$name [$($done)* bytes.as_ptr(), bytes.len(),] $($rest)*)
    }};
    (@$name:ident [$($done:tt)*] $value:expr, $($rest:tt)*) => {
        import!(@$name [$($done)* $value,] $($rest)*)
    };
}
pub(crate) use import;

pub fn check(result: i32) -> Result<i32> {
    match result {
        0.. => Ok(result),
        ABSENT => Err(Error::new(Status::Absent, "")),
        _ => {
            let message = output(|out| import!(error_read([mut out]))).unwrap_or_default();
            Err(Error::new(Status::of(result), text(&message)))
        }
    }
}

pub fn done(result: i32) -> Result {
    check(result).map(drop)
}

pub fn optional<T>(result: Result<T>) -> Result<Option<T>> {
    match result {
        Err(error) if error.status() == Status::Absent => Ok(None),
        other => other.map(Some),
    }
}

/// Calls an import once, and returns its whole result.
pub fn output(call: impl FnOnce(&mut [u8]) -> i32) -> Result<Vec<u8>> {
    let mut first = [0; FIRST_BYTES];
    let result = call(&mut first);
    keep(result, &first)
}

fn keep(result: i32, first: &[u8]) -> Result<Vec<u8>> {
    let len = check(result)? as usize;
    if len <= first.len() {
        return Ok(first[..len].to_vec());
    }

    let mut whole = vec![0; len];
    check(import!(result_read([mut whole])))?;
    Ok(whole)
}

/// Calls an import whose only expected error is `absent`.
pub fn lookup(call: impl FnOnce(&mut [u8]) -> i32) -> Option<Vec<u8>> {
    optional(output(call)).unwrap_or_else(|error| crate::fail(error))
}

pub fn field(subject: i32, tag: Tag) -> Option<Vec<u8>> {
    lookup(|out| import!(field_get(subject, tag as i32, [mut out])))
}

pub fn field_text(subject: i32, tag: Tag) -> Option<String> {
    field(subject, tag).as_deref().map(text)
}

pub fn field_number(subject: i32, tag: Tag) -> Option<u64> {
    field(subject, tag).as_deref().map(number)
}

pub fn field_pairs(subject: i32, tag: Tag) -> Vec<(String, String)> {
    let fields = field(subject, tag).unwrap_or_default();
    all(&fields, Tag::Name).map(text).zip(all(&fields, Tag::Value).map(text)).collect()
}

pub fn header(subject: i32, name: &str) -> Option<String> {
    lookup(|out| import!(header_get(subject, [name], [mut out]))).as_deref().map(text)
}

pub fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

pub fn number(bytes: &[u8]) -> u64 {
    bytes.try_into().map_or(0, u64::from_le_bytes)
}

pub fn time(milliseconds: u64) -> SystemTime {
    UNIX_EPOCH + Duration::from_millis(milliseconds)
}

/// Rounds up, so that a short duration does not become 0.
pub fn milliseconds(duration: Duration) -> i64 {
    let rounded = duration.saturating_add(Duration::from_nanos(999_999));
    rounded.as_millis().try_into().unwrap_or(i64::MAX)
}

/// Returns the values of all fields with a tag.
pub fn all(mut fields: &[u8], tag: Tag) -> impl Iterator<Item = &[u8]> {
    std::iter::from_fn(move || loop {
        let head = number(fields.get(..8)?);
        let (value, rest) = fields[8..].split_at((head >> 32) as usize);
        fields = rest;
        if head as u32 == tag as u32 {
            return Some(value);
        }
    })
}

pub fn find(fields: &[u8], tag: Tag) -> Option<&[u8]> {
    all(fields, tag).next()
}

/// Encoded options. `None` and `false` add no field.
#[derive(Clone, Debug, Default)]
pub struct Fields(Vec<u8>);

impl Fields {
    pub fn bytes(mut self, tag: Tag, value: Option<impl AsRef<[u8]>>) -> Self {
        if let Some(value) = value {
            self.push(tag, value.as_ref());
        }
        self
    }

    pub fn push(&mut self, tag: Tag, value: &[u8]) {
        self.0.extend_from_slice(&(tag as u64 | (value.len() as u64) << 32).to_le_bytes());
        self.0.extend_from_slice(value);
    }

    pub fn number(self, tag: Tag, value: Option<i64>) -> Self {
        self.bytes(tag, value.map(i64::to_le_bytes))
    }

    pub fn flag(self, tag: Tag, value: bool) -> Self {
        self.number(tag, value.then_some(1))
    }

    pub fn duration(self, tag: Tag, value: Option<Duration>) -> Self {
        self.number(tag, value.map(milliseconds))
    }

    pub fn time(self, tag: Tag, value: SystemTime) -> Self {
        self.duration(tag, Some(value.duration_since(UNIX_EPOCH).unwrap_or_default()))
    }

    pub fn pair(self, name: &str, value: &str) -> Self {
        self.bytes(Tag::Name, Some(name)).bytes(Tag::Value, Some(value))
    }
}

impl AsRef<[u8]> for Fields {
    fn as_ref(&self) -> &[u8] {
        &self.0
    }
}

/// A handle that is closed when it is dropped.
#[derive(Debug)]
pub struct Handle(pub i32);

impl Handle {
    pub fn new(result: i32) -> Result<Self> {
        check(result).map(Self)
    }

    /// Returns the number for an import that closes the handle itself.
    pub fn release(self) -> i32 {
        std::mem::ManuallyDrop::new(self).0
    }
}

impl Drop for Handle {
    fn drop(&mut self) {
        import!(close(self.0));
    }
}

pub fn read(stream: i32, into: &mut [u8]) -> io::Result<usize> {
    if into.is_empty() {
        return Ok(0);
    }
    Ok(check(import!(stream_read(stream, [mut into])))? as usize)
}

pub fn read_all(stream: i32, expected: Option<u64>) -> Result<Vec<u8>> {
    // The extra byte leaves room for the read that finds the end.
    let mut bytes = Vec::with_capacity(expected.map_or(FIRST_BYTES, |len| len as usize + 1));
    loop {
        bytes.reserve(1);
        let spare: &mut [std::mem::MaybeUninit<u8>] = bytes.spare_capacity_mut();
        // SAFETY: the node initializes as many bytes of the spare capacity as it returns.
        unsafe {
            match check(raw::stream_read(stream, spare.as_mut_ptr().cast(), spare.len()))? {
                0 => return Ok(bytes),
                count => bytes.set_len(bytes.len() + count as usize),
            }
        }
    }
}

pub fn write(stream: i32, bytes: &[u8]) -> Result<usize> {
    check(import!(stream_write(stream, [bytes]))).map(|_| bytes.len())
}
