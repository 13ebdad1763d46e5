package waverless

import (
	"io"
	"time"
)

// BlobReader is an io.ReadSeekCloser for a value of any size.
type BlobReader struct {
	resource
	Length, Revision      int64
	ContentType, FileName string
	position              int64
}

// OpenBlob opens a value for reading. It fails with ErrAbsent if the key does not exist.
func OpenBlob(key string) (*BlobReader, error) {
	handle := rawBlobOpen(key)
	if handle < 0 {
		return nil, check(handle)
	}
	return &BlobReader{
		resource:    resource{handle: handle},
		Length:      number(field(handle, tagLength)),
		Revision:    number(field(handle, tagRevision)),
		ContentType: view(field(handle, tagContentType)),
		FileName:    view(field(handle, tagFileName)),
	}, nil
}

// Read implements io.Reader.
func (r *BlobReader) Read(into []byte) (int, error) {
	count, err := stream(r.handle).Read(into)
	r.position += int64(count)
	return count, err
}

// Seek implements io.Seeker. A position beyond the end is an error.
func (r *BlobReader) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekStart:
	case io.SeekCurrent:
		offset += r.position
	case io.SeekEnd:
		offset += r.Length
	default:
		return 0, &Error{Status: ErrInvalidArgument, Message: "Seek got an unknown value for whence."}
	}
	if err := check(rawBlobSeek(r.handle, offset)); err != nil {
		return 0, err
	}
	r.position = offset
	return offset, nil
}

// BlobOptions are the options of [CreateBlob].
type BlobOptions struct{ ContentType, FileName string }

// BlobWriter is an io.Writer for a new blob. Without [SetBlob], the blob is discarded.
type BlobWriter struct{ blob resource }

// CreateBlob creates a blob. Write its content, and then pass it to [SetBlob].
func CreateBlob(key string, options *BlobOptions) (*BlobWriter, error) {
	var f fields
	if options != nil {
		f.text(tagContentType, options.ContentType)
		f.text(tagFileName, options.FileName)
	}
	handle := rawBlobCreate(key, view(f))
	if handle < 0 {
		return nil, checkWrite(handle)
	}
	return &BlobWriter{resource{handle: handle}}, nil
}

// Write implements io.Writer.
func (w *BlobWriter) Write(bytes []byte) (int, error) {
	return stream(w.blob.handle).write(checkWrite, bytes)
}

// Discard drops the blob. It has no effect after [SetBlob], so you can defer it.
func (w *BlobWriter) Discard() error { return w.blob.Close() }

// SetBlob makes a blob the value of its key. With lifetime 0, the key does not expire.
func (b *Batch) SetBlob(blob *BlobWriter, lifetime time.Duration) error {
	var f fields
	f.duration(tagLifetimeMs, lifetime)
	return checkWrite(rawBlobSet(b.target(), blob.blob.release(), view(f)))
}
