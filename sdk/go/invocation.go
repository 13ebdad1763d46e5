package waverless

import (
	"io"
	"time"
	"unsafe"
)

// Invocation holds the details of an invocation. A text is empty if it has no value.
type Invocation struct {
	App, Function             string
	ID                        string // identifies the invocation in the node's log
	Trigger                   Trigger
	Attempt                   int // starts at 1
	Priority                  Priority
	PartitionKey, FairnessKey string
	Traceparent, Tracestate   string // W3C Trace Context
}

func detail(tag int32) []byte { return field(subjectInvocation, tag) }

// CurrentInvocation returns the running invocation.
func CurrentInvocation() Invocation {
	return Invocation{
		App:          view(detail(tagApp)),
		Function:     view(detail(tagFunction)),
		ID:           view(detail(tagInvocation)),
		Trigger:      Trigger(number(detail(tagTrigger))),
		Attempt:      int(number(detail(tagAttempt))),
		Priority:     PriorityLow + Priority(number(detail(tagPriority))),
		PartitionKey: view(detail(tagPartitionKey)),
		FairnessKey:  view(detail(tagFairnessKey)),
		Traceparent:  view(detail(tagTraceparent)),
		Tracestate:   view(detail(tagTracestate)),
	}
}

// Request describes the input. Without an HTTP request, only ContentType and Length are set.
type Request struct {
	ContentType string
	Length      int64 // -1 if the size of the input is unknown
	Method      string
	Path        string
	Subpath     string // path below the function: empty, or beginning with a slash
	Query       string // without the question mark
	Headers     []Pair
	User        string // name of the signed-in user
	Claims      []Pair
}

// CurrentRequest returns the request that started the function.
func CurrentRequest() Request {
	request := Request{
		ContentType: view(detail(tagContentType)),
		Length:      -1,
		Method:      view(detail(tagMethod)),
		Path:        view(detail(tagPath)),
		Subpath:     view(detail(tagSubpath)),
		Query:       view(detail(tagQuery)),
		Headers:     decodePairs(detail(tagHeaders)),
		User:        view(detail(tagUser)),
		Claims:      decodePairs(detail(tagClaims)),
	}
	if length := detail(tagLength); length != nil {
		request.Length = number(length)
	}
	return request
}

// Header returns a header of the request, whose name is in any case. Repeated headers are joined.
func Header(name string) (value string, ok bool) {
	found := lookup(func(out *byte, size int32) int32 {
		return rawHeaderGet(subjectInvocation, name, out, size)
	})
	return view(found), found != nil
}

var (
	// Input is the body of a request, the payload of a call, message or timer, or the key of a key event.
	Input io.Reader = stream(streamInput)
	// Output is the body of the response.
	Output io.Writer = stream(streamResponse)
)

// Payload reads the rest of [Input].
func Payload() ([]byte, error) { return io.ReadAll(Input) }

// Respond appends to [Output].
func Respond(bytes []byte) error {
	_, err := Output.Write(bytes)
	return err
}

// StartResponse sets the status, from 200 to 599, and the headers. The transaction commits with any
// status.
func StartResponse(status int, headers ...Pair) error {
	return checkWrite(rawResponseStart(int32(status), encodePairs(headers)))
}

// Flush sends the response so far, if the response can be streamed.
func Flush() error { return check(rawResponseFlush()) }

// Config returns a value of the function's config.
func Config(name string) (value string, ok bool) {
	found := lookup(func(out *byte, size int32) int32 { return rawConfigGet(name, out, size) })
	return view(found), found != nil
}

// Secret returns a secret that the function lists under secrets, or ErrNotFound if the host has no value.
func Secret(name string) (string, error) {
	value, err := output(func(out *byte, size int32) int32 { return rawSecretGet(name, out, size) })
	return view(value), err
}

// Severity is the level of a log line.
type Severity int32

// The levels, as in .NET.
const (
	SeverityTrace Severity = iota
	SeverityDebug
	SeverityInformation
	SeverityWarning
	SeverityError
	SeverityCritical
)

// Log writes a line to the node's log.
func Log(severity Severity, message string) { rawLog(int32(severity), message) }

// Remaining returns the time until the deadline. For the node's clocks, use time.Now.
func Remaining() time.Duration { return time.Duration(rawClockNow(2)) }

// Sleep waits, at most until the deadline. Unlike time.Sleep, it lets no other goroutine run.
func Sleep(duration time.Duration) { rawSleep(int64(max(duration, 0))) }

// Random fills a buffer with cryptographically secure bytes. It keeps a module smaller than
// crypto/rand does.
func Random(into []byte) { rawRandomFill(unsafe.SliceData(into), int32(len(into))) }
