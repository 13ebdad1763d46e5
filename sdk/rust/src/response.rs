//! The response of the function.

use crate::abi::{self, done, import, Fields};
use crate::Result;
use std::io::{self, Write};

const RESPONSE: i32 = 2;

/// Sets the status, from 200 to 599, and the headers. A status from 500, or from 400 for an event,
/// discards the transaction, unless the response has the header `Waverless-Commit: true`.
pub fn start(status: u16, headers: &[(&str, &str)]) -> Result {
    let fields = headers.iter().fold(Fields::default(), |all, (name, value)| all.pair(name, value));
    done(import!(response_start(status.into(), [fields])))
}

/// Appends to the body.
pub fn write(bytes: impl AsRef<[u8]>) -> Result {
    abi::write(RESPONSE, bytes.as_ref()).map(drop)
}

/// The body as a stream. `flush` sends the response so far, if the response can be streamed.
#[derive(Clone, Copy, Debug)]
pub struct Body;

impl Write for Body {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        Ok(abi::write(RESPONSE, bytes)?)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(done(import!(response_flush()))?)
    }
}
