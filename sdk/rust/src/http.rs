//! Requests to the hosts that the manifest lists under `http_out`.

use crate::abi::{self, check, import, Fields, Handle};
use crate::raw::Tag;
use crate::{Error, Result};
use std::io::{self, Read, Write};
use std::time::Duration;

/// Sends a `GET` request.
pub fn get(url: &str) -> Result<Response> {
    Request::new("GET", url).send("")
}

/// An outbound request.
#[derive(Clone, Debug)]
#[must_use = "a request has no effect without `send` or `open`"]
pub struct Request<'a> {
    method: &'a str,
    url: &'a str,
    headers: Fields,
    timeout: Option<Duration>,
}

impl<'a> Request<'a> {
    /// Creates a request without headers.
    pub fn new(method: &'a str, url: &'a str) -> Self {
        Self { method, url, headers: Fields::default(), timeout: None }
    }

    /// Adds a header.
    pub fn header(self, name: &str, value: &str) -> Self {
        Self { headers: self.headers.pair(name, value), ..self }
    }

    /// Sets a timeout. The deadline of the invocation applies in any case.
    pub fn timeout(self, timeout: Duration) -> Self {
        Self { timeout: Some(timeout), ..self }
    }

    /// Sends the request with a body, which can be empty. A status such as 404 is no error.
    pub fn send(self, body: impl AsRef<[u8]>) -> Result<Response> {
        self.open()?.end(body.as_ref())
    }

    /// Opens the request, so that you can write its body in parts.
    pub fn open(self) -> Result<Upload> {
        let fields = Fields::default()
            .bytes(Tag::Headers, Some(self.headers))
            .duration(Tag::TimeoutMs, self.timeout);
        let handle = Handle::new(import!(http_open([self.method], [self.url], [fields])))?;
        Ok(Upload { handle })
    }
}

/// The body of an open request. Dropping it aborts the request.
#[derive(Debug)]
#[must_use = "the request is aborted without `finish`"]
pub struct Upload {
    handle: Handle,
}

impl Upload {
    /// Ends the body, and waits for the response.
    pub fn finish(self) -> Result<Response> {
        self.end(&[])
    }

    fn end(self, body: &[u8]) -> Result<Response> {
        let status = check(import!(http_send(self.handle.0, [body])))? as u16;
        Ok(Response { handle: self.handle, status })
    }
}

impl Write for Upload {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        Ok(abi::write(self.handle.0, bytes)?)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// The response to an outbound request, whose body is a stream.
#[derive(Debug)]
pub struct Response {
    handle: Handle,
    status: u16,
}

impl Response {
    /// Returns the HTTP status.
    pub fn status(&self) -> u16 {
        self.status
    }

    /// Returns a header, whose name is in any case. Repeated headers are joined with commas.
    pub fn header(&self, name: &str) -> Option<String> {
        abi::header(self.handle.0, name)
    }

    /// Returns the names and values of all headers.
    pub fn headers(&self) -> Vec<(String, String)> {
        abi::field_pairs(self.handle.0, Tag::Headers)
    }

    /// Reads the rest of the body.
    pub fn bytes(self) -> Result<Vec<u8>> {
        abi::read_all(self.handle.0, None)
    }

    /// Reads the rest of the body as text. Fails if the body is not UTF-8.
    pub fn text(self) -> Result<String> {
        String::from_utf8(self.bytes()?).map_err(Error::failed)
    }
}

impl Read for Response {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        abi::read(self.handle.0, into)
    }
}
