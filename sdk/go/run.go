// Package waverless lets you write Waverless functions in Go, for GOOS=wasip1 and GOARCH=wasm.
//
//	//go:wasmexport hello
//	func hello() {
//		waverless.Run(func() error {
//			return waverless.Respond([]byte("hello"))
//		})
//	}
//
// A function is a transaction. An error or a panic discards its writes and messages.
//
// errors.As finds an [*Error] in the error of each operation. A failed write fails the invocation,
// unless you inspect its error with errors.Is, errors.As or Error before the next operation.
//
// A pointer to options can be nil, and an option with the zero value has its default. While an
// operation waits, no other goroutine runs.
package waverless

import (
	"errors"
	"time"
)

// Error is an operation that the node rejected, a call that did not complete, or a function's own
// failure. errors.Is(err, ErrNotFound) tests its status.
type Error struct {
	Status  Status
	Message string
	// RetryAfter is the time until a retry, for ErrThrottled.
	RetryAfter time.Duration
	// FailedCondition is the index of the condition that was not met, for ErrConditionFailed.
	FailedCondition int
}

// Error returns the message.
func (e *Error) Error() string { return e.Message }

// Unwrap returns the status.
func (e *Error) Unwrap() error { return e.Status }

// BadPayload rejects the payload. An HTTP caller gets the status 400, and an event is not retried.
func BadPayload(message string) error { return &Error{Status: ErrBadPayload, Message: message} }

// RetryLater asks for a later retry. An HTTP caller gets the status 429, and an event uses no attempt.
func RetryLater(delay time.Duration) error {
	const message = "The function asked for a later retry."
	return &Error{Status: ErrThrottled, Message: message, RetryAfter: delay}
}

// Run runs a function, and fails the invocation if the function returns an error.
func Run(function func() error) {
	if err := function(); err != nil {
		Fail(err)
	}
}

// Fail ends the invocation and discards its transaction. Deferred calls do not run.
func Fail(err error) {
	status, detail := ErrFailed, &Error{}
	errors.As(err, &status)
	errors.As(err, &detail)
	rawFail(int32(status), err.Error(), milliseconds(detail.RetryAfter))
}
