// Package wvhttp runs handlers and clients of net/http in a Waverless function.
package wvhttp

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"net/url"

	"waverless"
)

// Serve answers the current request with a handler, or with http.DefaultServeMux if the handler is
// nil. The handler gets the path below the function. Other triggers appear as "POST /".
//
// A status from 500, or from 400 for an event, discards the transaction, unless the response has
// the header "Waverless-Commit: true".
func Serve(handler http.Handler) {
	if handler == nil {
		handler = http.DefaultServeMux
	}
	waverless.Run(func() error {
		request, err := newRequest(waverless.CurrentRequest())
		if err != nil {
			return waverless.BadPayload(err.Error())
		}
		ctx, cancel := context.WithTimeout(context.Background(), waverless.Remaining())
		defer cancel()
		response := &responseWriter{header: http.Header{}}
		handler.ServeHTTP(response, request.WithContext(ctx))
		response.start(nil)
		return response.err
	})
}

func newRequest(from waverless.Request) (*http.Request, error) {
	target := cmp.Or(from.Subpath, "/")
	if from.Query != "" {
		target += "?" + from.Query
	}
	parsed, err := url.ParseRequestURI(target)
	if err != nil {
		return nil, err
	}
	header := toHeader(from.Headers)
	request := &http.Request{
		Method:     cmp.Or(from.Method, http.MethodPost),
		URL:        parsed,
		RequestURI: target,
		Proto:      "HTTP/1.1",
		ProtoMajor: 1,
		ProtoMinor: 1,
		Header:     header,
		Host:       header.Get("Host"),
		Body:       http.NoBody,
	}
	header.Del("Host")

	// The input of these methods is the query, not a body.
	if from.Method != http.MethodGet && from.Method != http.MethodHead {
		request.Body, request.ContentLength = io.NopCloser(waverless.Input), from.Length
		if from.ContentType != "" && header.Get("Content-Type") == "" {
			header.Set("Content-Type", from.ContentType)
		}
	}
	return request, nil
}

type responseWriter struct {
	header     http.Header
	final      http.Header // the headers at the time of WriteHeader
	status     int
	hasStarted bool
	err        error // fails the invocation, because handlers rarely check their writes
}

func (w *responseWriter) Header() http.Header { return w.header }

func (w *responseWriter) WriteHeader(status int) {
	isHint := status == http.StatusContinue || status == http.StatusProcessing || status == http.StatusEarlyHints
	if w.final == nil && !isHint {
		w.status, w.final = status, w.header.Clone()
	}
}

// start passes the head to the node. Like net/http, it detects a missing type from the first bytes.
func (w *responseWriter) start(first []byte) {
	if w.hasStarted {
		return
	}
	w.hasStarted = true
	w.WriteHeader(http.StatusOK)
	_, hasType := w.final["Content-Type"]
	if !hasType && len(first) > 0 && w.final.Get("Content-Encoding") == "" {
		w.final.Set("Content-Type", http.DetectContentType(first))
	}
	// Handlers for server-sent events often set these headers, but the connection belongs to the node.
	for _, name := range []string{"Connection", "Keep-Alive", "Transfer-Encoding"} {
		w.final.Del(name)
	}
	w.err = waverless.StartResponse(w.status, toPairs(w.final)...)
}

func (w *responseWriter) Write(bytes []byte) (count int, err error) {
	if w.start(bytes); w.err == nil {
		count, w.err = waverless.Output.Write(bytes)
	}
	return count, w.err
}

func (w *responseWriter) Flush() {
	if w.start(nil); w.err == nil {
		w.err = waverless.Flush()
	}
}

func toHeader(pairs []waverless.Pair) http.Header {
	header := make(http.Header, len(pairs))
	for _, pair := range pairs {
		header.Add(pair.Name, pair.Value)
	}
	return header
}

func toPairs(header http.Header) (pairs []waverless.Pair) {
	for name, values := range header {
		for _, value := range values {
			pairs = append(pairs, waverless.Pair{Name: name, Value: value})
		}
	}
	return pairs
}
