package waverless

import "strconv"

// Status is the kind of an [Error]. Test for it with errors.Is.
type Status int32

// The statuses that the node returns.
const (
	ErrNotFound              Status = -1   // the app or function does not exist
	ErrNotCallable           Status = -2   // the function does not declare this trigger
	ErrBadPayload            Status = -3   // the payload is not valid for the function
	ErrPayloadTooLarge       Status = -4   // the payload exceeds the function's limit
	ErrQueueFull             Status = -5   // the app's queue is full
	ErrOverloaded            Status = -6   // the node has reached a limit
	ErrUnavailable           Status = -7   // no node can run the function now
	ErrTimedOut              Status = -8   // the call or request took too long
	ErrCancelled             Status = -9   // the call was cancelled
	ErrFailed                Status = -10  // the function reported a failure
	ErrTrapped               Status = -11  // the function trapped
	ErrStackExhausted        Status = -12  // the function overflowed its stack
	ErrOutOfMemory           Status = -13  // the function exceeded its memory
	ErrPermissionDenied      Status = -14  // the manifest does not allow the operation
	ErrTooLarge              Status = -15  // a size or count exceeds a limit
	ErrConflict              Status = -16  // the function could not commit
	ErrIdempotencyKeyRefused Status = -17  // the key is invalid, or the function is no transaction
	ErrIdempotencyKeyReused  Status = -18  // the key was used with another payload
	ErrIdempotencyKeyBusy    Status = -19  // a call with the key is running
	ErrStorageFull           Status = -20  // the disk is full
	ErrStorageFailed         Status = -21  // the store has failed
	ErrTooManyReads          Status = -22  // the transaction has read too many keys or ranges
	ErrLockLost              Status = -23  // the function lost a lock
	ErrDiverged              Status = -24  // a rerun made a different call
	ErrQuotaExceeded         Status = -25  // the app's storage quota is used up
	ErrNodeLost              Status = -26  // the function's node did not respond
	ErrDeadlock              Status = -27  // the function was part of a deadlock
	ErrThrottled             Status = -28  // retry later
	ErrAbsent                Status = -100 // there is no such value
	ErrConditionFailed       Status = -101 // a condition was not met, and the batch wrote nothing
	ErrInvalidArgument       Status = -102 // a text, number or option is not valid
	ErrBadHandle             Status = -103 // the handle is not open, or is of another kind
	ErrInvalidState          Status = -104 // the call is not possible at this point
	ErrHTTPFailed            Status = -105 // name resolution, the connection or the transfer failed
)

var statusNames = [...]string{
	-ErrNotFound:              "not_found",
	-ErrNotCallable:           "not_callable",
	-ErrBadPayload:            "bad_payload",
	-ErrPayloadTooLarge:       "payload_too_large",
	-ErrQueueFull:             "queue_full",
	-ErrOverloaded:            "overloaded",
	-ErrUnavailable:           "unavailable",
	-ErrTimedOut:              "timed_out",
	-ErrCancelled:             "cancelled",
	-ErrFailed:                "failed",
	-ErrTrapped:               "trapped",
	-ErrStackExhausted:        "stack_exhausted",
	-ErrOutOfMemory:           "out_of_memory",
	-ErrPermissionDenied:      "permission_denied",
	-ErrTooLarge:              "too_large",
	-ErrConflict:              "conflict",
	-ErrIdempotencyKeyRefused: "idempotency_key_refused",
	-ErrIdempotencyKeyReused:  "idempotency_key_reused",
	-ErrIdempotencyKeyBusy:    "idempotency_key_busy",
	-ErrStorageFull:           "storage_full",
	-ErrStorageFailed:         "storage_failed",
	-ErrTooManyReads:          "too_many_reads",
	-ErrLockLost:              "lock_lost",
	-ErrDiverged:              "diverged",
	-ErrQuotaExceeded:         "quota_exceeded",
	-ErrNodeLost:              "node_lost",
	-ErrDeadlock:              "deadlock",
	-ErrThrottled:             "throttled",
	-ErrAbsent:                "absent",
	-ErrConditionFailed:       "condition_failed",
	-ErrInvalidArgument:       "invalid_argument",
	-ErrBadHandle:             "bad_handle",
	-ErrInvalidState:          "invalid_state",
	-ErrHTTPFailed:            "http_failed",
}

// Error returns the name of the status, such as "not_found".
func (s Status) Error() string {
	if index := -int(s); index > 0 && index < len(statusNames) && statusNames[index] != "" {
		return statusNames[index]
	}
	return "status " + strconv.Itoa(int(s))
}
