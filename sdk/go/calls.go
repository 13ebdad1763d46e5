package waverless

import (
	"io"
	"sync"
	"time"
)

// InvokeOptions are the options of [Invoke].
type InvokeOptions struct {
	IdempotencyKey string // repeated calls with the same key run once
	PartitionKey   string // selects the partition in which the function runs
}

// Reply is the response of a called function.
type Reply struct {
	Body        []byte
	Status      int // the HTTP status that the function set, or 200. A status such as 404 is no error
	ContentType string
	Headers     []Pair
}

// The node keeps the details of the latest call only.
var callLock sync.Mutex

// Invoke calls "app/function", or a function of the same app. The function must declare rpc.
func Invoke(function string, payload []byte, options *InvokeOptions) (*Reply, error) {
	var f fields
	if options != nil {
		f.text(tagIdempotencyKey, options.IdempotencyKey)
		f.text(tagPartitionKey, options.PartitionKey)
	}
	callLock.Lock()
	defer callLock.Unlock()
	body, err := output(func(out *byte, size int32) int32 {
		return rawCall(function, view(payload), view(f), out, size)
	})
	if failure, ok := err.(*Error); ok {
		if failure.Status == ErrThrottled {
			delay := number(field(subjectLatestCall, tagRetryAfterMs))
			failure.RetryAfter = time.Duration(delay) * time.Millisecond
		}
		return nil, err
	}
	return &Reply{
		Body:        body,
		Status:      int(number(field(subjectLatestCall, tagStatus))),
		ContentType: view(field(subjectLatestCall, tagContentType)),
		Headers:     decodePairs(field(subjectLatestCall, tagHeaders)),
	}, nil
}

// FetchOptions are the options of [Fetch].
type FetchOptions struct {
	Headers []Pair
	Body    io.Reader
	Timeout time.Duration // the deadline of the invocation applies in any case
}

// Response is the response to an outbound request, and an io.ReadCloser for its body.
type Response struct {
	resource
	Status  int
	Headers []Pair
}

// Read implements io.Reader.
func (r *Response) Read(into []byte) (int, error) { return stream(r.handle).Read(into) }

// Fetch sends a request to a host in http_out. A status such as 404 is no error. The package wvhttp
// offers the same through net/http, which makes a module several times larger.
func Fetch(method, url string, options *FetchOptions) (*Response, error) {
	if options == nil {
		options = &FetchOptions{}
	}
	var f fields
	f.text(tagHeaders, encodePairs(options.Headers))
	f.duration(tagTimeoutMs, options.Timeout)
	handle := rawHTTPOpen(method, url, view(f))
	if handle < 0 {
		return nil, check(handle)
	}
	status, err := send(handle, options.Body)
	if err != nil {
		rawClose(handle)
		return nil, err
	}
	return &Response{resource{handle: handle}, status, decodePairs(field(handle, tagHeaders))}, nil
}

// A body in memory up to this size is sent with its length, and again after a redirect.
const wholeBytesMax = 1 << 20

func send(request int32, body io.Reader) (int, error) {
	var whole []byte
	if sized, ok := body.(interface{ Len() int }); ok && sized.Len() <= wholeBytesMax {
		var err error
		if whole, err = io.ReadAll(body); err != nil {
			return 0, err
		}
	} else if body != nil {
		if _, err := io.Copy(stream(request), body); err != nil {
			return 0, err
		}
	}
	status := rawHTTPSend(request, view(whole))
	return int(status), check(status)
}
