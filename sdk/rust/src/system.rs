use crate::abi::{self, import, output};
use crate::Result;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// Returns a value of the function's `config`.
pub fn config(name: &str) -> Option<String> {
    abi::lookup(|out| import!(config_get([name], [mut out]))).as_deref().map(abi::text)
}

/// Returns a secret that the function lists under `secrets`. `NotFound` if the host has no value.
pub fn secret(name: &str) -> Result<String> {
    output(|out| import!(secret_get([name], [mut out]))).map(|value| abi::text(&value))
}

/// The level of a log line, as in .NET.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[allow(missing_docs)]
pub enum Severity {
    Trace,
    Debug,
    Information,
    Warning,
    Error,
    Critical,
}

/// Writes a line to the node's log.
pub fn log(severity: Severity, message: &str) {
    import!(log(severity as i32, [message]));
}

/// Returns the node's time. `SystemTime::now` panics on `wasm32-unknown-unknown`.
pub fn now() -> SystemTime {
    UNIX_EPOCH + Duration::from_nanos(import!(clock_now(0)) as u64)
}

/// Returns the reading of a clock that never goes back.
pub fn monotonic() -> Duration {
    Duration::from_nanos(import!(clock_now(1)) as u64)
}

/// Waits, at most until the deadline.
pub fn sleep(duration: Duration) {
    import!(sleep(duration.as_nanos().try_into().unwrap_or(i64::MAX)));
}

/// Fills a buffer with cryptographically secure bytes.
pub fn random(into: &mut [u8]) {
    import!(random_fill([mut into]));
}
