use crate::abi::{self, import};
use crate::Status;
use std::time::Duration;
use std::{fmt, io};

/// The result of an operation or of a function.
pub type Result<T = (), E = Error> = std::result::Result<T, E>;

/// An operation that the node rejected, a call that did not complete, or a function's own failure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    status: Status,
    message: String,
    pub(crate) retry_after: Option<Duration>,
    pub(crate) failed_condition: Option<usize>,
}

impl Error {
    /// Creates an error.
    pub fn new(status: Status, message: impl Into<String>) -> Self {
        Self { status, message: message.into(), retry_after: None, failed_condition: None }
    }

    /// Creates a general failure. An HTTP caller gets the status 500, and an event is retried.
    pub fn failed(reason: impl fmt::Display) -> Self {
        Self::new(Status::Failed, reason.to_string())
    }

    /// Rejects the payload. An HTTP caller gets the status 400, and an event is not retried.
    pub fn bad_payload(reason: impl fmt::Display) -> Self {
        Self::new(Status::BadPayload, reason.to_string())
    }

    /// Asks for a later retry. An HTTP caller gets the status 429, and an event uses no attempt.
    pub fn retry_later(delay: Duration) -> Self {
        let error = Self::new(Status::Throttled, "The function asked for a later retry.");
        Self { retry_after: Some(delay), ..error }
    }

    /// Returns the kind of the error.
    pub fn status(&self) -> Status {
        self.status
    }

    /// Returns the description.
    pub fn message(&self) -> &str {
        &self.message
    }

    /// Returns the time until a retry, for [`Status::Throttled`].
    pub fn retry_after(&self) -> Option<Duration> {
        self.retry_after
    }

    /// Returns the index of the condition that was not met, for [`Status::ConditionFailed`].
    pub fn failed_condition(&self) -> Option<usize> {
        self.failed_condition
    }
}

/// Ends the invocation and discards its transaction. Destructors do not run.
pub fn fail(error: Error) -> ! {
    let delay = error.retry_after.map_or(0, abi::milliseconds);
    import!(fail(error.status as i32, [error.message], delay))
}

impl fmt::Display for Error {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.message)
    }
}

impl std::error::Error for Error {}

impl From<Error> for io::Error {
    fn from(error: Error) -> Self {
        let kind = match error.status {
            Status::TimedOut => io::ErrorKind::TimedOut,
            Status::PermissionDenied => io::ErrorKind::PermissionDenied,
            Status::InvalidArgument => io::ErrorKind::InvalidInput,
            _ => io::ErrorKind::Other,
        };
        Self::new(kind, error)
    }
}

/// Keeps the status of an error that came from a stream of this crate.
impl From<io::Error> for Error {
    fn from(error: io::Error) -> Self {
        let own = error.get_ref().and_then(|inner| inner.downcast_ref::<Self>());
        own.cloned().unwrap_or_else(|| Self::failed(error))
    }
}

impl From<Box<dyn std::error::Error>> for Error {
    fn from(error: Box<dyn std::error::Error>) -> Self {
        match error.downcast::<io::Error>() {
            Ok(stream) => Self::from(*stream),
            Err(other) => other.downcast().map_or_else(Self::failed, |own| *own),
        }
    }
}
