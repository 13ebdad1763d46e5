use crate::abi::{self, done, import, optional, Fields, Handle};
use crate::raw::Tag;
use crate::Result;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::time::Duration;

/// Opens a value of any size for reading. `None` if the key does not exist.
pub fn open_blob(key: impl AsRef<[u8]>) -> Result<Option<BlobReader>> {
    let handle = optional(Handle::new(import!(blob_open([key]))))?;
    Ok(handle.map(|handle| BlobReader { handle, position: 0 }))
}

/// A value that is read as a stream. Seeking beyond its end is an error.
#[derive(Debug)]
pub struct BlobReader {
    handle: Handle,
    position: u64,
}

impl BlobReader {
    /// Returns the size in bytes.
    pub fn length(&self) -> u64 {
        abi::field_number(self.handle.0, Tag::Length).unwrap_or(0)
    }

    /// Returns the revision of the commit that wrote the value.
    pub fn revision(&self) -> u64 {
        abi::field_number(self.handle.0, Tag::Revision).unwrap_or(0)
    }

    /// Returns the media type, if the blob has one.
    pub fn content_type(&self) -> Option<String> {
        abi::field_text(self.handle.0, Tag::ContentType)
    }

    /// Returns the file name, if the blob has one.
    pub fn file_name(&self) -> Option<String> {
        abi::field_text(self.handle.0, Tag::FileName)
    }
}

impl Read for BlobReader {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let count = abi::read(self.handle.0, into)?;
        self.position += count as u64;
        Ok(count)
    }
}

impl Seek for BlobReader {
    fn seek(&mut self, target: SeekFrom) -> io::Result<u64> {
        let offset = match target {
            SeekFrom::Start(offset) => offset.try_into().unwrap_or(i64::MAX),
            SeekFrom::Current(distance) => distance.saturating_add(self.position as i64),
            SeekFrom::End(distance) => distance.saturating_add(self.length() as i64),
        };
        done(import!(blob_seek(self.handle.0, offset)))?;
        self.position = offset as u64;
        Ok(self.position)
    }
}

/// Options of [`create_blob`].
#[derive(Clone, Copy, Debug, Default)]
pub struct BlobOptions<'a> {
    /// Media type of the content.
    pub content_type: Option<&'a str>,
    /// File name for downloads.
    pub file_name: Option<&'a str>,
}

/// Creates a blob. Write its content, and then pass it to [`set_blob`].
pub fn create_blob(key: impl AsRef<[u8]>, options: BlobOptions) -> Result<BlobWriter> {
    let fields = Fields::default()
        .bytes(Tag::ContentType, options.content_type)
        .bytes(Tag::FileName, options.file_name);
    Ok(BlobWriter { handle: Handle::new(import!(blob_create([key], [fields])))? })
}

/// A blob that is being written. Dropping the writer discards the blob.
#[derive(Debug)]
#[must_use = "a blob is discarded without `set_blob`"]
pub struct BlobWriter {
    handle: Handle,
}

impl Write for BlobWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        Ok(abi::write(self.handle.0, bytes)?)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

writes! {
    /// Makes a blob the value of its key. Without a lifetime, the key does not expire.
    fn set_blob(batch, blob: BlobWriter, lifetime: Option<Duration>) -> Result {
        let fields = Fields::default().duration(Tag::LifetimeMs, lifetime);
        done(import!(blob_set(batch, blob.handle.release(), [fields])))
    }
}
