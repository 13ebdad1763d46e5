//! The input of the function: the body of a request, the payload of a call, message or timer, or
//! the key of a key event. The details of HTTP are empty for other triggers.

use crate::abi::{self, INVOCATION};
use crate::raw::Tag;
use crate::{Error, Result};
use std::io::{self, Read};

const INPUT: i32 = 1;

/// Reads the rest of the input.
pub fn bytes() -> Result<Vec<u8>> {
    abi::read_all(INPUT, length())
}

/// Reads the rest of the input as text. Fails with `BadPayload` if the input is not UTF-8.
pub fn text() -> Result<String> {
    String::from_utf8(bytes()?).map_err(|_| Error::bad_payload("The payload is not UTF-8."))
}

/// The input as a stream.
#[derive(Clone, Copy, Debug)]
pub struct Body;

impl Read for Body {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        abi::read(INPUT, into)
    }
}

/// Returns the size of the input in bytes, if it is known.
pub fn length() -> Option<u64> {
    abi::field_number(INVOCATION, Tag::Length)
}

/// Returns the media type of the input, if it is known.
pub fn content_type() -> Option<String> {
    abi::field_text(INVOCATION, Tag::ContentType)
}

/// Returns the HTTP method, if a request started the function.
pub fn method() -> Option<String> {
    abi::field_text(INVOCATION, Tag::Method)
}

/// Returns the whole path.
pub fn path() -> String {
    abi::field_text(INVOCATION, Tag::Path).unwrap_or_default()
}

/// Returns the path below the function, which is empty or begins with a slash.
pub fn subpath() -> String {
    abi::field_text(INVOCATION, Tag::Subpath).unwrap_or_default()
}

/// Returns the query string without the question mark.
pub fn query() -> String {
    abi::field_text(INVOCATION, Tag::Query).unwrap_or_default()
}

/// Returns the name of the signed-in user.
pub fn user() -> Option<String> {
    abi::field_text(INVOCATION, Tag::User)
}

/// Returns the types and values of the signed-in user's claims.
pub fn claims() -> Vec<(String, String)> {
    abi::field_pairs(INVOCATION, Tag::Claims)
}

/// Returns a header, whose name is in any case. Repeated headers are joined with commas.
pub fn header(name: &str) -> Option<String> {
    abi::header(INVOCATION, name)
}

/// Returns the names and values of all headers.
pub fn headers() -> Vec<(String, String)> {
    abi::field_pairs(INVOCATION, Tag::Headers)
}
