use crate::abi::{self, import, output, Fields, LATEST_CALL};
use crate::raw::Tag;
use crate::{Error, Result, Status};
use std::time::Duration;

/// Options of [`invoke_with`].
#[derive(Clone, Copy, Debug, Default)]
pub struct InvokeOptions<'a> {
    /// Repeated calls with the same key run once.
    pub idempotency_key: Option<&'a str>,
    /// Selects the partition in which the function runs.
    pub partition_key: Option<&'a str>,
}

/// The response of a called function.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Reply {
    /// The body.
    pub body: Vec<u8>,
    /// The HTTP status that the function set, or 200. A status such as 404 is no error.
    pub status: u16,
    /// Media type of the body, if it is known.
    pub content_type: Option<String>,
    /// Names and values of the headers that the function set.
    pub headers: Vec<(String, String)>,
}

impl Reply {
    /// Returns the body as text. Fails if the body is not UTF-8.
    pub fn text(&self) -> Result<&str> {
        std::str::from_utf8(&self.body).map_err(Error::failed)
    }
}

/// Calls `app/function`, or a function of the same app. The function must declare `rpc`.
pub fn invoke(function: &str, payload: impl AsRef<[u8]>) -> Result<Reply> {
    invoke_with(function, payload, InvokeOptions::default())
}

/// Calls a function with options.
pub fn invoke_with(
    function: &str,
    payload: impl AsRef<[u8]>,
    options: InvokeOptions,
) -> Result<Reply> {
    let fields = Fields::default()
        .bytes(Tag::IdempotencyKey, options.idempotency_key)
        .bytes(Tag::PartitionKey, options.partition_key);
    let body = output(|out| import!(call([function], [payload], [fields], [mut out])));
    Ok(Reply {
        body: body.map_err(with_delay)?,
        status: abi::field_number(LATEST_CALL, Tag::Status).unwrap_or(200) as u16,
        content_type: abi::field_text(LATEST_CALL, Tag::ContentType),
        headers: abi::field_pairs(LATEST_CALL, Tag::Headers),
    })
}

fn with_delay(mut error: Error) -> Error {
    if error.status() == Status::Throttled {
        error.retry_after =
            abi::field_number(LATEST_CALL, Tag::RetryAfterMs).map(Duration::from_millis);
    }
    error
}
