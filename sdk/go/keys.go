package waverless

import (
	"iter"
	"time"
)

// Entry is a key with its value.
type Entry struct {
	Key       string
	Value     []byte
	Revision  int64     // 0 for an uncommitted write of this invocation
	ExpiresAt time.Time // zero if the key does not expire
}

func decodeEntry(f fields) *Entry {
	if len(f) == 0 {
		return nil
	}
	expiry := unixTime(number(f.find(tagExpiresAtMs)))
	return &Entry{string(f.find(tagKey)), f.find(tagValue), number(f.find(tagRevision)), expiry}
}

// Get reads a key, including uncommitted writes of this invocation. The entry is nil if the key
// does not exist.
func Get(key string) (*Entry, error) {
	var meta [2]int64
	value, err := output(func(out *byte, size int32) int32 { return rawKvGet(key, out, size, &meta[0]) })
	if err == absent {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return &Entry{key, value, meta[0], unixTime(meta[1])}, nil
}

// GetMany reads keys from one snapshot per partition. It returns an entry or nil for each key.
func GetMany(keys ...string) (entries []*Entry, err error) {
	var f fields
	for _, key := range keys {
		f.put(tagKey, key)
	}
	found, err := output(func(out *byte, size int32) int32 { return rawKvGetMany(view(f), out, size) })
	for entry := range fields(found).all(tagEntry) {
		entries = append(entries, decodeEntry(entry))
	}
	return entries, err
}

// ScanOptions are the options of [Scan].
type ScanOptions struct {
	To       string // the first key after the range
	Reverse  bool
	Limit    int  // maximum number of entries
	PageSize int  // number of entries that are read at once
	KeysOnly bool // loads no values, so that the entries have empty values
}

// Scan reads the keys that begin with from in order, or with the option To, the keys of that range.
// The sequence ends after an error.
func Scan(from string, options *ScanOptions) iter.Seq2[*Entry, error] {
	if options == nil {
		options = &ScanOptions{}
	}
	return func(yield func(*Entry, error) bool) {
		var cursor []byte
		for count := 0; ; {
			page, err := readPage(from, options, count, cursor)
			if err != nil {
				yield(nil, err)
				return
			}
			for entry := range page.all(tagEntry) {
				if count++; !yield(decodeEntry(entry), nil) || count == options.Limit {
					return
				}
			}
			if cursor = page.find(tagCursor); cursor == nil {
				return
			}
		}
	}
}

func readPage(from string, options *ScanOptions, count int, cursor []byte) (fields, error) {
	var f fields
	if options.To == "" {
		f.put(tagPrefix, from)
	} else {
		f.put(tagFrom, from)
		f.put(tagTo, options.To)
	}
	limit := options.PageSize
	if left := options.Limit - count; options.Limit != 0 && (limit == 0 || left < limit) {
		limit = left
	}
	f.number(tagLimit, int64(limit))
	f.flag(tagReverse, options.Reverse)
	f.flag(tagKeysOnly, options.KeysOnly)
	f.text(tagCursor, view(cursor))
	return output(func(out *byte, size int32) int32 { return rawKvScan(view(f), out, size) })
}

// SetOptions are the options of [Set]. Set at most one. By default, a key does not expire.
type SetOptions struct {
	Lifetime  time.Duration
	ExpiresAt time.Time
}

// Set writes a value.
func (b *Batch) Set(key string, value []byte, options *SetOptions) error {
	var f fields
	if options != nil {
		f.duration(tagLifetimeMs, options.Lifetime)
		f.time(tagExpiresAtMs, options.ExpiresAt)
	}
	return checkWrite(rawKvSet(b.target(), key, view(value), view(f)))
}

// Delete deletes a key, if it exists.
func (b *Batch) Delete(key string) error {
	return checkWrite(rawKvDelete(b.target(), key))
}

// KeyLock is a lock on a key. Close and the end of the invocation release it.
type KeyLock struct {
	resource
	// Epoch and Revision are the fencing token, compared in this order.
	Epoch, Revision int64
}

// Lock waits for an exclusive lock, at most until the deadline.
func Lock(key string) (*KeyLock, error) { return newLock(rawLockAcquire(key, 0)) }

// LockShared waits for a lock that allows other shared locks at the same time.
func LockShared(key string) (*KeyLock, error) { return newLock(rawLockAcquire(key, 1)) }

func newLock(handle int32) (*KeyLock, error) {
	if handle < 0 {
		return nil, checkWrite(handle)
	}
	epoch, revision := number(field(handle, tagEpoch)), number(field(handle, tagRevision))
	return &KeyLock{resource{handle: handle}, epoch, revision}, nil
}
