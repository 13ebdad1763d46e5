// Waverless SDK for C: the import module `waverless`.
//
// A function is exported with WV_EXPORT and has no parameters. A pointer to options can be null,
// and an option that is zero has its default. Results are in memory of wv_alloc, which lasts until
// the instance ends or until wv_heap_reset.
#ifndef WAVERLESS_PLATFORM_H
#define WAVERLESS_PLATFORM_H

#include "base.h"
#include "data.h"
#include "messages.h"

// ---- Request and response ------------------------------------------------------------------
// Reads the rest of the input: a body, a payload, or the key of a key event.
static inline wv_bytes wv_payload(void) {
  int64_t len = wv_field_number(WV_INVOCATION, WV_TAG_LENGTH);
  wv_bytes payload;
  wv_status status = wv_read_rest_(WV_INPUT, len < 0 ? WV_FIRST_BYTES_ : (uint32_t)len, &payload);
  if (status) wv_fail(status, wv_handle_error());
  return payload;
}

// Returns a header of WV_INVOCATION, WV_LATEST_CALL or an outbound response, or WV_NONE.
static inline wv_bytes wv_header(wv_handle subject, wv_bytes name) {
  char first[WV_FIRST_BYTES_];
  wv_bytes value;
  int32_t len = wv_raw_header_get(subject, WV_IN_(name), first, sizeof first);
  if (wv_keep_(len, first, &value) && len != WV_ABSENT) wv_fail(len, wv_handle_error());
  return value;
}

// Sets the status, from 200 to 599, and the headers. A status from 500, or from 400 for an event,
// discards the transaction, unless the response has the header `Waverless-Commit: true`.
WV_CHECKED wv_status wv_response_start(int32_t status, const wv_pair *headers, uint32_t count) {
  wv_bytes fields = wv_pairs_(headers, count);
  return wv_raw_response_start(status, WV_IN_(fields));
}

// Appends to the body of the response.
static inline void wv_respond(wv_bytes bytes) {
  wv_status status = wv_write(WV_RESPONSE, bytes);
  if (status) wv_fail(status, wv_handle_error());
}

// Sends the response so far, if the response can be streamed.
WV_CHECKED wv_status wv_response_flush(void) { return wv_raw_response_flush(); }

// ---- Settings, log and time ----------------------------------------------------------------
// Reads a value of the function's `config`, or returns WV_ABSENT.
WV_CHECKED wv_status wv_config(wv_bytes name, wv_bytes *value) {
  char first[WV_FIRST_BYTES_];
  return wv_keep_(wv_raw_config_get(WV_IN_(name), first, sizeof first), first, value);
}

// Reads a secret that the function lists under `secrets`. WV_NOT_FOUND if the host has no value.
WV_CHECKED wv_status wv_secret(wv_bytes name, wv_bytes *value) {
  char first[WV_FIRST_BYTES_];
  return wv_keep_(wv_raw_secret_get(WV_IN_(name), first, sizeof first), first, value);
}

typedef enum { WV_TRACE, WV_DEBUG, WV_INFORMATION, WV_WARNING, WV_ERROR, WV_CRITICAL } wv_severity;

// Writes a line to the node's log.
static inline void wv_log(wv_severity severity, wv_bytes text) {
  wv_raw_log(severity, WV_IN_(text));
}

// These functions return nanoseconds: since 1970 UTC, of a monotonic clock, and until the deadline.
static inline int64_t wv_now_ns(void) { return wv_raw_clock_now(0); }
static inline int64_t wv_monotonic_ns(void) { return wv_raw_clock_now(1); }
static inline int64_t wv_remaining_ns(void) { return wv_raw_clock_now(2); }

// Waits, at most until the deadline.
static inline void wv_sleep_ns(int64_t time) { wv_raw_sleep(time > 0 ? time : 0); }

// Fills memory with cryptographically secure bytes.
static inline void wv_random(void *into, int32_t len) { wv_raw_random_fill(into, len); }

// ---- Calls ---------------------------------------------------------------------------------
typedef struct {
  wv_bytes idempotency_key;  // repeated calls with the same key run once
  wv_bytes partition_key;    // selects the partition in which the function runs
} wv_invoke_options;

// Calls a function that declares `rpc`. `response` can be null. Afterwards, WV_LATEST_CALL has the
// fields STATUS, CONTENT_TYPE, HEADERS and RETRY_AFTER_MS.
WV_CHECKED wv_status wv_invoke(wv_bytes function, wv_bytes payload,
                               const wv_invoke_options *options, wv_bytes *response) {
  wv_buffer_ fields = {0};
  if (options) {
    wv_option_(&fields, WV_TAG_IDEMPOTENCY_KEY, options->idempotency_key);
    wv_option_(&fields, WV_TAG_PARTITION_KEY, options->partition_key);
  }
  char first[WV_FIRST_BYTES_];
  int32_t len = wv_raw_call(WV_IN_(function), WV_IN_(payload), WV_IN_(fields), first, sizeof first);
  return wv_keep_(len, first, response);
}

// ---- Outbound HTTP -------------------------------------------------------------------------
typedef struct {
  const wv_pair *headers;
  uint32_t header_count;
  int64_t timeout_ms;
} wv_http_options;

// Opens a request to a host in `http_out`. wv_write appends to its body.
WV_CHECKED wv_status wv_http_open(wv_bytes method, wv_bytes url, const wv_http_options *options,
                                  wv_handle *request) {
  wv_buffer_ fields = {0};
  if (options) {
    wv_option_(&fields, WV_TAG_HEADERS, wv_pairs_(options->headers, options->header_count));
    wv_option_number_(&fields, WV_TAG_TIMEOUT_MS, options->timeout_ms);
  }
  return wv_split_(wv_raw_http_open(WV_IN_(method), WV_IN_(url), WV_IN_(fields)), request);
}

// Ends the body with these bytes, and waits for the HTTP status. Read the response from the same
// handle with wv_header and wv_read.
WV_CHECKED wv_status wv_http_send(wv_handle request, wv_bytes body, int32_t *http_status) {
  return wv_split_(wv_raw_http_send(request, WV_IN_(body)), http_status);
}

#endif
