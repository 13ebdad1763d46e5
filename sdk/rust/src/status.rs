macro_rules! statuses {
    ($($(#[$doc:meta])* $name:ident = $code:literal,)*) => {
        /// The kind of an [`Error`](crate::Error).
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
        #[non_exhaustive]
        pub enum Status {
            $($(#[$doc])* $name = $code,)*
        }

        impl Status {
            /// Returns `Failed` for a code that only a later version defines.
            pub(crate) fn of(code: i32) -> Self {
                match code {
                    $($code => Self::$name,)*
                    _ => Self::Failed,
                }
            }
        }
    };
}

statuses! {
    /// The app or function does not exist.
    NotFound = -1,
    /// The function does not declare this trigger.
    NotCallable = -2,
    /// The payload is not valid for the function.
    BadPayload = -3,
    /// The payload exceeds the function's limit.
    PayloadTooLarge = -4,
    /// The app's queue is full.
    QueueFull = -5,
    /// The node has reached a limit.
    Overloaded = -6,
    /// No node can run the function now.
    Unavailable = -7,
    /// The call or request took too long.
    TimedOut = -8,
    /// The call was cancelled.
    Cancelled = -9,
    /// The function reported a failure.
    Failed = -10,
    /// The function trapped.
    Trapped = -11,
    /// The function overflowed its stack.
    StackExhausted = -12,
    /// The function exceeded its memory.
    OutOfMemory = -13,
    /// The manifest does not allow the operation.
    PermissionDenied = -14,
    /// A size or count exceeds a limit.
    TooLarge = -15,
    /// The function could not commit.
    Conflict = -16,
    /// The key is invalid, or the function is no transaction.
    IdempotencyKeyRefused = -17,
    /// The key was used with another payload.
    IdempotencyKeyReused = -18,
    /// A call with the key is running.
    IdempotencyKeyBusy = -19,
    /// The disk is full.
    StorageFull = -20,
    /// The store has failed.
    StorageFailed = -21,
    /// The transaction has read too many keys or ranges.
    TooManyReads = -22,
    /// The function lost a lock.
    LockLost = -23,
    /// A rerun made a different call.
    Diverged = -24,
    /// The app's storage quota is used up.
    QuotaExceeded = -25,
    /// The function's node did not respond.
    NodeLost = -26,
    /// The function was part of a deadlock.
    Deadlock = -27,
    /// Retry later.
    Throttled = -28,
    /// There is no such value.
    Absent = -100,
    /// A condition was not met, and the batch wrote nothing.
    ConditionFailed = -101,
    /// A text, number or option is not valid.
    InvalidArgument = -102,
    /// The handle is not open, or is of another kind.
    BadHandle = -103,
    /// The call is not possible at this point.
    InvalidState = -104,
    /// Name resolution, the connection or the transfer failed.
    HttpFailed = -105,
}
