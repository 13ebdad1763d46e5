package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strconv"
	"strings"
	"time"

	wv "waverless"
	"waverless/wvhttp"
)

var year2100 = time.Unix(4102444800, 0)

func main() {}

func assert(isTrue bool) {
	if !isTrue {
		panic("assertion failed")
	}
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func failure[T any](_ T, err error) (detail *wv.Error) {
	assert(errors.As(err, &detail))
	return detail
}

func config(name string) string {
	value, ok := wv.Config(name)
	assert(ok)
	return value
}

func seen(name string, value []byte) { check(wv.Set("seen/"+name, value, nil)) }

func keys(from string, options wv.ScanOptions) (all string) {
	for entry, err := range wv.Scan(from, &options) {
		all += must(entry, err).Key
	}
	return all
}

//go:wasmexport save
func save() {
	text := must(wv.Payload())
	check(wv.Set("k/big", text, nil))
	check(wv.Set("k/empty", nil, nil))
	check(wv.Set("k/ü", []byte("x"), &wv.SetOptions{Lifetime: time.Hour}))
	check(wv.Set("k/at", []byte("🌍"), &wv.SetOptions{ExpiresAt: year2100}))
	check(wv.Set("k/gone", []byte("x"), nil))
	check(wv.Delete("k/gone"))
	blob := must(wv.CreateBlob("blob", &wv.BlobOptions{ContentType: "text/x-test", FileName: "ü.txt"}))
	must(fmt.Fprintf(blob, "head%s", text))
	check(wv.SetBlob(blob, time.Hour))
	check(blob.Discard())
	err := wv.Set("undeclared", text, nil)
	assert(errors.Is(err, wv.ErrPermissionDenied))
	check(wv.Respond([]byte(err.Error())))
}

//go:wasmexport verify
func verify() {
	text := must(wv.Payload())
	big := must(wv.Get("k/big"))
	assert(bytes.Equal(big.Value, text) && big.ExpiresAt.IsZero())
	assert(len(must(wv.Get("k/empty")).Value) == 0 && must(wv.Get("k/gone")) == nil)
	assert(must(wv.Get("k/ü")).ExpiresAt.After(time.Now()))
	many := must(wv.GetMany("k/empty", "k/gone", "k/at"))
	assert(len(many[0].Value) == 0 && many[1] == nil && many[2].ExpiresAt.Equal(year2100))
	assert(keys("k/", wv.ScanOptions{PageSize: 1}) == "k/atk/bigk/emptyk/ü")
	assert(keys("k/at", wv.ScanOptions{To: "k/empty", Reverse: true, Limit: 1}) == "k/big")
	for entry, err := range wv.Scan("k/big", &wv.ScanOptions{KeysOnly: true}) {
		assert(err == nil && len(entry.Value) == 0)
	}

	batch := must(wv.NewBatch())
	check(batch.RequirePresent("k/big"))
	check(batch.RequireAbsent("k/empty"))
	check(batch.Set("seen/discarded", []byte("batch"), nil))
	assert(failure(batch.Commit()).FailedCondition == 1)
	batch = must(wv.NewBatch())
	check(batch.RequireRevision("k/big", big.Revision))
	check(batch.Set("seen/batch", []byte("1"), nil))
	must(batch.Commit())
	check(batch.Close())
	lock := must(wv.Lock("k/lock"))
	assert(lock.Revision > 0)
	check(lock.Close())
	must(wv.LockShared("k/shared"))

	assert(failure(wv.OpenBlob("k/gone")).Status == wv.ErrAbsent)
	blob := must(wv.OpenBlob("blob"))
	assert(blob.ContentType == "text/x-test" && blob.FileName == "ü.txt" && blob.Revision == big.Revision)
	assert(must(blob.Seek(-int64(len(text)), io.SeekEnd)) == 4)
	must(io.Copy(wv.Output, blob))
	assert(must(blob.Seek(0, io.SeekCurrent)) == blob.Length)
}

//go:wasmexport dispatch
func dispatch() {
	once := wv.EnqueueOptions{IdempotencyKey: "once", OrderingKey: "order"}
	merged := wv.EnqueueOptions{Debounce: wv.Debounce{Key: "d", Quiet: 1, Longest: time.Hour}}
	check(wv.Enqueue("receive", []byte("retry"), nil))
	check(wv.Enqueue("receive", []byte("once"), &once))
	check(wv.Enqueue("receive", []byte("merged"), &merged))
	check(wv.Enqueue("receive", []byte("discarded"), &wv.EnqueueOptions{Delay: time.Hour}))
	options := wv.JobOptions{Priority: wv.PriorityLow, FairnessKey: "ada", Then: "receive"}
	assert(must(wv.EnqueueJob("job", nil, &options)) != "")
	leap := wv.Schedule{Cron: "0 3 29 2 *", Zone: "UTC", Misfire: wv.MisfireSkip}
	check(wv.SetTimer("soon", "tick", []byte("🌍"), wv.Schedule{}))
	check(wv.SetTimer("far", "tick", nil, wv.Schedule{At: year2100}))
	check(wv.SetTimer("leap", "tick", nil, leap))
	check(wv.SetTimer("hourly", "tick", nil, wv.Schedule{Every: time.Hour, Overlap: true}))
	must(wv.StartWorkflow("peer/approve", []byte("40"), &wv.WorkflowOptions{ID: "named", Restart: true}))
	check(wv.Respond([]byte(must(wv.StartWorkflow("peer/approve", []byte("0"), nil)))))
}

//go:wasmexport decide
func decide() {
	check(wv.DeleteTimer("hourly"))
	check(wv.SignalWorkflow("peer/approve", "named", "add", []byte("2")))
	check(wv.CancelWorkflow("peer/approve", string(must(wv.Payload()))))
}

//go:wasmexport receive
func receive() {
	assert(wv.PeekEvents()[0].Trigger == wv.TriggerMessage)
	for event := range wv.Events() {
		seen(string(event.Payload), []byte(strconv.Itoa(event.Attempt)))
		if string(event.Payload) == "retry" && event.Attempt == 1 {
			check(wv.FailEvent("not yet"))
		}
	}
}

//go:wasmexport job
func job() {
	current := wv.CurrentInvocation()
	assert(current.Priority == wv.PriorityLow && current.App == "guest" && current.Function == "job")
	check(wv.ReportProgress(0.5, "half"))
	check(wv.AppendOutput("row 🌍"))
	check(wv.Respond([]byte(current.FairnessKey)))
}

//go:wasmexport tick
func tick() {
	for event := range wv.Events() {
		assert(event.Trigger == wv.TriggerTimer && !event.Scheduled.IsZero())
		seen(event.Timer, event.Payload)
	}
}

//go:wasmexport changed
func changed() {
	for event := range wv.Events() {
		assert(event.Trigger == wv.TriggerKeySet && event.Revision > 0 && event.ID != "")
		seen(event.Key, event.Value)
	}
}

//go:wasmexport calls
func calls() {
	assert(failure(wv.Invoke("peer/missing", nil, nil)).Status == wv.ErrNotFound)
	assert(failure(wv.Invoke("reject", nil, nil)).Status == wv.ErrBadPayload)
	assert(failure(wv.Invoke("later", nil, nil)).RetryAfter == 7*time.Second)
	assert(must(wv.Invoke("peer/echo", []byte("x"), &wv.InvokeOptions{IdempotencyKey: "once"})).Status == 200)
	check(wv.Respond(must(wv.Invoke("peer/echo", must(wv.Payload()), nil)).Body))
}

//go:wasmexport outbound
func outbound() {
	assert(failure(wvhttp.Client.Get(config("unlisted"))).Status == wv.ErrPermissionDenied)
	request := must(http.NewRequest("PUT", config("url"), bytes.NewReader(must(wv.Payload()))))
	request.Header.Set("X-In", "tea")
	client := http.Client{Transport: wvhttp.Transport{}, Timeout: time.Hour}
	reply := must(client.Do(request))
	assert(reply.StatusCode == 202 && reply.Header.Get("x-out") == "tea")
	must(io.Copy(wv.Output, reply.Body))
	check(reply.Body.Close())
	sized := must(wv.Fetch("PUT", config("url"), &wv.FetchOptions{Body: bytes.NewBufferString("tea")}))
	assert(strings.Contains(strings.ToLower(fmt.Sprint(sized.Headers)), "{x-length 3}"))
}

func init() {
	http.HandleFunc("PUT /items/{id}", func(w http.ResponseWriter, r *http.Request) {
		assert(r.PathValue("id") == "a b" && r.URL.Query().Get("q") == "ü")
		w.Header().Set("X-Out", r.Header.Get("x-in"))
		// Instances of one snapshot must not share the seed of the runtime.
		w.Header().Set("X-Random", fmt.Sprint(rand.Uint64()))
		w.Header().Set("Connection", "keep-alive")
		w.WriteHeader(201)
		must(w.Write(must(io.ReadAll(r.Body))))
		w.(http.Flusher).Flush()
	})
}

//go:wasmexport web
func web() {
	_, hasHeader := wv.Header("missing")
	_, hasConfig := wv.Config("missing")
	assert(!hasHeader && !hasConfig && config("empty") == "" && must(wv.Secret("token")) == "geheim-ü")
	before := time.Now()
	wv.Sleep(time.Millisecond)
	var random [16]byte
	wv.Random(random[:])
	assert(time.Since(before) > 0 && wv.Remaining() > 0 && random != [16]byte{})
	wv.Log(wv.SeverityInformation, "logged 🌍")
	wvhttp.Serve(nil)
}

//go:wasmexport reject
func reject() {
	wv.Run(func() error { return fmt.Errorf("order: %w", wv.BadPayload("no such product")) })
}

//go:wasmexport later
func later() { wv.Fail(wv.RetryLater(7 * time.Second)) }

//go:wasmexport boom
func boom() {
	seen("discarded", []byte("panic"))
	if string(must(wv.Payload())) == "ignore" {
		wv.Set("undeclared", nil, nil)
		return
	}
	panic("the order has no customer")
}
