package wvhttp

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strconv"
	"time"

	"waverless"
)

// Client sends requests to the hosts in http_out.
var Client = &http.Client{Transport: Transport{}}

// Transport is an http.RoundTripper for the hosts in http_out. For libraries that use the default
// client, assign it to http.DefaultTransport.
type Transport struct{}

// RoundTrip implements http.RoundTripper. The deadline of the request's context is the timeout.
func (Transport) RoundTrip(request *http.Request) (*http.Response, error) {
	options := waverless.FetchOptions{Headers: toPairs(request.Header)}
	if request.Body != nil {
		defer request.Body.Close()
		options.Body = request.Body
	}
	if request.ContentLength > 0 && request.Header.Get("Content-Length") == "" {
		length := strconv.FormatInt(request.ContentLength, 10)
		options.Headers = append(options.Headers, waverless.Pair{Name: "Content-Length", Value: length})
	}
	if err := request.Context().Err(); err != nil {
		return nil, err
	}
	if deadline, ok := request.Context().Deadline(); ok {
		options.Timeout = max(time.Until(deadline), time.Millisecond)
	}

	// The client has already turned the credentials of the URL into a header.
	target := *request.URL
	target.User = nil
	response, err := waverless.Fetch(cmp.Or(request.Method, http.MethodGet), target.String(), &options)
	if errors.Is(err, waverless.ErrTimedOut) {
		return nil, errors.Join(err, context.DeadlineExceeded)
	}
	if err != nil {
		return nil, err
	}
	header := toHeader(response.Headers)
	length, err := strconv.ParseInt(header.Get("Content-Length"), 10, 64)
	if err != nil {
		length = -1
	}
	return &http.Response{
		Status:        strconv.Itoa(response.Status) + " " + http.StatusText(response.Status),
		StatusCode:    response.Status,
		Proto:         "HTTP/1.1",
		ProtoMajor:    1,
		ProtoMinor:    1,
		Header:        header,
		Body:          response,
		ContentLength: length,
		Request:       request,
	}, nil
}
