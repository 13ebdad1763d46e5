use crate::abi::{done, import, Handle};
use crate::{Result, Status};

/// Defines a write as a free function and as a method of `Batch`. The first parameter receives the
/// handle of the batch, or 0.
macro_rules! writes {
    ($(
        $(#[$doc:meta])*
        fn $name:ident($batch:ident $(, $parameter:ident: $type:ty)* $(,)?) -> $result:ty $body:block
    )*) => {$(
        $(#[$doc])*
        pub fn $name($($parameter: $type),*) -> $result {
            let $batch = 0;
            $body
        }

        impl $crate::Batch {
            $(#[$doc])*
            pub fn $name(&mut self, $($parameter: $type),*) -> $result {
                let $batch = self.handle.0;
                $body
            }
        }
    )*};
}

/// Writes and conditions that take effect together or not at all. Dropping a batch discards it.
#[derive(Debug)]
#[must_use = "a batch has no effect without `commit`"]
pub struct Batch {
    pub(crate) handle: Handle,
}

impl Batch {
    /// Opens an empty batch.
    pub fn new() -> Result<Self> {
        Ok(Self { handle: Handle::new(import!(batch_open()))? })
    }

    /// Adds the condition that a key does not exist.
    pub fn require_absent(&mut self, key: impl AsRef<[u8]>) -> Result {
        done(import!(batch_require(self.handle.0, [key], -1)))
    }

    /// Adds the condition that a key exists.
    pub fn require_present(&mut self, key: impl AsRef<[u8]>) -> Result {
        done(import!(batch_require(self.handle.0, [key], -2)))
    }

    /// Adds the condition that a key has this revision.
    pub fn require_revision(&mut self, key: impl AsRef<[u8]>, revision: u64) -> Result {
        let revision = revision.try_into().unwrap_or(i64::MAX);
        done(import!(batch_require(self.handle.0, [key], revision)))
    }

    /// Writes the batch, and returns the revision, which is 0 in a transaction. Fails with
    /// [`Status::ConditionFailed`] if a condition is not met.
    pub fn commit(self) -> Result<u64> {
        let mut outcome = 0;
        done(import!(batch_commit(self.handle.release(), &mut outcome))).map_err(|mut error| {
            if error.status() == Status::ConditionFailed {
                error.failed_condition = Some(outcome as usize);
            }
            error
        })?;
        Ok(outcome as u64)
    }
}
