package waverless

import (
	"io"
	"iter"
	"sync"
	"time"
	"unsafe"
)

const (
	subjectInvocation = 0
	subjectLatestCall = -1
	streamInput       = 1
	streamResponse    = 2
	firstBytes        = 1024
)

// The node keeps one long result. Allocating its buffer can switch goroutines, so a lock keeps other
// calls from replacing the result.
var (
	resultLock sync.Mutex
	first      [firstBytes]byte
)

// output calls an import once, and returns its whole result. An empty result is not nil.
func output(call func(out *byte, size int32) int32) ([]byte, error) { return outputWith(check, call) }

func outputWith(toError func(int32) error, call func(out *byte, size int32) int32) ([]byte, error) {
	resultLock.Lock()
	length := call(&first[0], firstBytes)
	if length < 0 {
		resultLock.Unlock()
		return nil, toError(length)
	}

	defer resultLock.Unlock()
	whole := make([]byte, length)
	if length <= firstBytes {
		copy(whole, first[:])
	} else {
		rawResultRead(&whole[0], length)
	}
	return whole, nil
}

var absent = &Error{Status: ErrAbsent, Message: "The value does not exist."}

func check(result int32) error {
	switch {
	case result >= 0:
		return nil
	case Status(result) == ErrAbsent:
		return absent
	}
	message, _ := output(func(out *byte, size int32) int32 { return rawErrorRead(out, size) })
	return &Error{Status: Status(result), Message: view(message)}
}

// checkWrite is for the errors that the node requires a guest to handle. Go lets a program drop a result
// without a warning, so the error is read, which marks it as handled, only when the program inspects it.
func checkWrite(result int32) error {
	if result >= 0 {
		return nil
	}
	return &pendingError{sync.OnceValue(func() error { return check(result) })}
}

type pendingError struct{ read func() error }

func (e *pendingError) Error() string { return e.read().Error() }

func (e *pendingError) Unwrap() error { return e.read() }

// lookup calls an import whose only expected error is ErrAbsent, for which it returns nil.
func lookup(call func(out *byte, size int32) int32) []byte {
	value, err := output(call)
	if err != nil && err != absent {
		Fail(err)
	}
	return value
}

func field(subject, tag int32) []byte {
	return lookup(func(out *byte, size int32) int32 { return rawFieldGet(subject, tag, out, size) })
}

// view returns bytes as a string without copying them.
func view(bytes []byte) string { return unsafe.String(unsafe.SliceData(bytes), len(bytes)) }

func number(bytes []byte) (value int64) {
	for index, part := range bytes {
		value |= int64(part) << (8 * index)
	}
	return value
}

func unixTime(milliseconds int64) time.Time {
	if milliseconds == 0 {
		return time.Time{}
	}
	return time.UnixMilli(milliseconds)
}

// milliseconds rounds up, so that a short duration does not become 0.
func milliseconds(duration time.Duration) int64 {
	if duration%time.Millisecond > 0 {
		return duration.Milliseconds() + 1
	}
	return duration.Milliseconds()
}

// fields holds encoded options or results. Except for put, the methods add no field for a zero value.
type fields []byte

func littleEndian(to fields, value int64) fields {
	for shift := 0; shift < 64; shift += 8 {
		to = append(to, byte(value>>shift))
	}
	return to
}

func (f *fields) put(tag int64, value string) {
	*f = append(littleEndian(*f, tag|int64(len(value))<<32), value...)
}

func (f *fields) putNumber(tag, value int64) { *f = littleEndian(littleEndian(*f, tag|8<<32), value) }

func (f *fields) text(tag int64, value string) {
	if value != "" {
		f.put(tag, value)
	}
}

func (f *fields) number(tag, value int64) {
	if value != 0 {
		f.putNumber(tag, value)
	}
}

func (f *fields) flag(tag int64, value bool) {
	if value {
		f.putNumber(tag, 1)
	}
}

func (f *fields) duration(tag int64, value time.Duration) {
	if value != 0 {
		f.putNumber(tag, milliseconds(value))
	}
}

func (f *fields) time(tag int64, value time.Time) {
	if !value.IsZero() {
		f.putNumber(tag, value.UnixMilli())
	}
}

// take returns the next field with a tag, or nil, and moves after that field.
func (f *fields) take(tag int64) []byte {
	for len(*f) > 0 {
		rest := *f
		end := 8 + number(rest[4:8])
		*f = rest[end:]
		if number(rest[:4]) == tag {
			// The capacity is limited, so that appending to a value cannot overwrite the next one.
			return rest[8:end:end]
		}
	}
	return nil
}

func (f fields) find(tag int64) []byte { return f.take(tag) }

func (f fields) all(tag int64) iter.Seq[fields] {
	return func(yield func(fields) bool) {
		for value := f.take(tag); value != nil && yield(value); {
			value = f.take(tag)
		}
	}
}

// Pair is a header or a claim.
type Pair struct{ Name, Value string }

func encodePairs(pairs []Pair) string {
	var f fields
	for _, pair := range pairs {
		f.put(tagName, pair.Name)
		f.put(tagValue, pair.Value)
	}
	return view(f)
}

func decodePairs(f fields) (pairs []Pair) {
	for name := f.take(tagName); name != nil; name = f.take(tagName) {
		pairs = append(pairs, Pair{view(name), view(f.take(tagValue))})
	}
	return pairs
}

// resource is a handle of the node.
type resource struct {
	handle   int32
	isClosed bool
}

// Close releases the resource. It has no effect after a commit or another Close, so you can defer it.
func (r *resource) Close() error {
	if r.isClosed {
		return nil
	}
	return check(rawClose(r.release()))
}

// release returns the handle for an import that closes it.
func (r *resource) release() int32 {
	r.isClosed = true
	return r.handle
}

type stream int32

func (s stream) Read(into []byte) (int, error) {
	if len(into) == 0 {
		return 0, nil
	}
	count := rawStreamRead(int32(s), &into[0], int32(len(into)))
	if count == 0 {
		return 0, io.EOF
	}
	return int(max(count, 0)), checkWrite(count)
}

func (s stream) Write(bytes []byte) (int, error) { return s.write(check, bytes) }

func (s stream) write(toError func(int32) error, bytes []byte) (int, error) {
	if err := toError(rawStreamWrite(int32(s), view(bytes))); err != nil {
		return 0, err
	}
	return len(bytes), nil
}
