use crate::abi::{self, done, find, import, optional, output, Fields, Handle};
use crate::raw::Tag;
use crate::{Error, Result};
use std::collections::VecDeque;
use std::time::{Duration, SystemTime};

/// A key with its value.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Entry {
    /// The key.
    pub key: Vec<u8>,
    /// The value.
    pub value: Vec<u8>,
    /// Revision of the commit that wrote the value. 0 for an uncommitted write of this invocation.
    pub revision: u64,
    /// `None` if the key does not expire.
    pub expires_at: Option<SystemTime>,
}

impl Entry {
    /// Returns the value as text. Fails if the value is not UTF-8.
    pub fn text(&self) -> Result<&str> {
        std::str::from_utf8(&self.value).map_err(Error::failed)
    }

    fn decode(fields: &[u8]) -> Option<Self> {
        Some(Self {
            key: find(fields, Tag::Key)?.to_vec(),
            value: find(fields, Tag::Value).unwrap_or_default().to_vec(),
            revision: find(fields, Tag::Revision).map_or(0, abi::number),
            expires_at: find(fields, Tag::ExpiresAtMs).map(abi::number).map(abi::time),
        })
    }
}

/// Reads a key, including uncommitted writes of this invocation. `None` if the key does not exist.
pub fn get(key: impl AsRef<[u8]>) -> Result<Option<Entry>> {
    let mut meta = [0; 2];
    let value = optional(output(|out| import!(kv_get([key], [mut out], meta.as_mut_ptr()))))?;
    Ok(value.map(|value| Entry {
        key: key.as_ref().to_vec(),
        value,
        revision: meta[0] as u64,
        expires_at: (meta[1] != 0).then(|| abi::time(meta[1] as u64)),
    }))
}

/// Reads keys from one snapshot per partition. The results are in the order of the keys.
pub fn get_many(keys: impl IntoIterator<Item = impl AsRef<[u8]>>) -> Result<Vec<Option<Entry>>> {
    let mut fields = Fields::default();
    keys.into_iter().for_each(|key| fields.push(Tag::Key, key.as_ref()));
    let entries = output(|out| import!(kv_get_many([fields], [mut out])))?;
    Ok(abi::all(&entries, Tag::Entry).map(Entry::decode).collect())
}

/// The end of a key's lifetime.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Expiry {
    /// The key expires after this time.
    After(Duration),
    /// The key expires at this time.
    At(SystemTime),
}

writes! {
    /// Writes a value.
    fn set(batch, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> Result {
        done(import!(kv_set(batch, [key], [value], [""])))
    }

    /// Writes a value that expires.
    fn set_expiring(batch, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>, expiry: Expiry) -> Result {
        let fields = match expiry {
            Expiry::After(lifetime) => Fields::default().duration(Tag::LifetimeMs, Some(lifetime)),
            Expiry::At(time) => Fields::default().time(Tag::ExpiresAtMs, time),
        };
        done(import!(kv_set(batch, [key], [value], [fields])))
    }

    /// Deletes a key, if it exists.
    fn delete(batch, key: impl AsRef<[u8]>) -> Result {
        done(import!(kv_delete(batch, [key])))
    }
}

/// Reads the keys that begin with a prefix, in order.
pub fn scan(prefix: impl AsRef<[u8]>) -> Scan {
    Scan::new(Fields::default().bytes(Tag::Prefix, Some(prefix)))
}

/// Reads the keys from `from` up to, but not including, `to`.
pub fn scan_range(from: impl AsRef<[u8]>, to: impl AsRef<[u8]>) -> Scan {
    Scan::new(Fields::default().bytes(Tag::From, Some(from)).bytes(Tag::To, Some(to)))
}

/// An iterator that reads entries in pages. It ends after an error.
#[derive(Debug)]
#[must_use = "a scan reads nothing until it is iterated"]
pub struct Scan {
    range: Fields,
    is_reverse: bool,
    is_keys_only: bool,
    page_size: Option<u32>,
    page: VecDeque<Entry>,
    cursor: Option<Vec<u8>>,
    has_more: bool,
}

impl Scan {
    fn new(range: Fields) -> Self {
        Self {
            range,
            is_reverse: false,
            is_keys_only: false,
            page_size: None,
            page: VecDeque::new(),
            cursor: None,
            has_more: true,
        }
    }

    /// Begins with the last key.
    pub fn reverse(self) -> Self {
        Self { is_reverse: true, ..self }
    }

    /// Loads no values. The entries then have empty values.
    pub fn keys_only(self) -> Self {
        Self { is_keys_only: true, ..self }
    }

    /// Sets the number of entries that are read at once. Use it with `take` to read no more.
    pub fn page_size(self, entries: u32) -> Self {
        Self { page_size: Some(entries), ..self }
    }

    fn read_page(&mut self) -> Result {
        self.has_more = false;
        let fields = self
            .range
            .clone()
            .flag(Tag::Reverse, self.is_reverse)
            .flag(Tag::KeysOnly, self.is_keys_only)
            .number(Tag::Limit, self.page_size.map(i64::from))
            .bytes(Tag::Cursor, self.cursor.take());
        let page = output(|out| import!(kv_scan([fields], [mut out])))?;
        self.page.extend(abi::all(&page, Tag::Entry).filter_map(Entry::decode));
        self.cursor = find(&page, Tag::Cursor).map(Vec::from);
        self.has_more = self.cursor.is_some();
        Ok(())
    }
}

impl Iterator for Scan {
    type Item = Result<Entry>;

    fn next(&mut self) -> Option<Self::Item> {
        while self.page.is_empty() && self.has_more {
            if let Err(error) = self.read_page() {
                return Some(Err(error));
            }
        }
        self.page.pop_front().map(Ok)
    }
}

/// A lock on a key. Dropping the lock releases it.
#[derive(Debug)]
#[must_use = "the lock is released when it is dropped"]
pub struct Lock(Handle);

impl Lock {
    /// Returns the fencing token, which increases with each lock on the key: epoch and revision.
    pub fn token(&self) -> (u64, u64) {
        let part = |tag| abi::field_number(self.0 .0, tag).unwrap_or(0);
        (part(Tag::Epoch), part(Tag::Revision))
    }
}

/// Waits for an exclusive lock, at most until the deadline.
pub fn lock(key: impl AsRef<[u8]>) -> Result<Lock> {
    Handle::new(import!(lock_acquire([key], 0))).map(Lock)
}

/// Waits for a lock that allows other shared locks at the same time.
pub fn lock_shared(key: impl AsRef<[u8]>) -> Result<Lock> {
    Handle::new(import!(lock_acquire([key], 1))).map(Lock)
}
