// Bytes, errors and fields. Include platform.h instead of this file.
#ifndef WAVERLESS_BASE_H
#define WAVERLESS_BASE_H

#include <stdbool.h>

#include "../waverless.h"
#include "imports.h"

#define WV_CHECKED __attribute__((warn_unused_result)) static inline

// ---- Bytes ---------------------------------------------------------------------------------
// Bytes or UTF-8 text, without a terminator. `data` is null for a missing value, and never for an
// empty one.
typedef struct {
  const char *data;
  uint32_t len;
} wv_bytes;

#define WV_NONE ((wv_bytes){0, 0})
// The bytes of a string literal.
#define WV_TEXT(literal) ((wv_bytes){"" literal, sizeof(literal) - 1})

// Returns the bytes of a text that ends with a zero, or WV_NONE for a null pointer.
static inline wv_bytes wv_text(const char *text) {
  uint32_t len = 0;
  while (text && text[len]) len++;
  return (wv_bytes){text, len};
}

// Returns whether both values have the same bytes, or are both missing.
static inline bool wv_same(wv_bytes left, wv_bytes right) {
  return !left.data == !right.data && left.len == right.len &&
         wv_equal(left.data, right.data, left.len);
}

// Returns a copy of both values. A zero follows the copy, so `data` is also a C string.
static inline wv_bytes wv_concat(wv_bytes left, wv_bytes right) {
  char *both = wv_alloc_unzeroed(left.len + right.len + 1);
  wv_copy(both, left.data, left.len);
  wv_copy(both + left.len, right.data, right.len);
  both[left.len + right.len] = 0;
  return (wv_bytes){both, left.len + right.len};
}

// Returns a number in decimal.
static inline wv_bytes wv_format(uint64_t number) {
  char digits[WV_DECIMAL_MAX];
  return wv_concat((wv_bytes){digits, wv_decimal(digits, number)}, WV_NONE);
}

// Names that end with an underscore are internal.
#define WV_IN_(bytes) (bytes).data, (int32_t)(bytes).len
#define WV_FIRST_BYTES_ 256

// Moves a result to the heap. The node still has a result that did not fit the first buffer.
static inline wv_status wv_keep_(int32_t len, const char *first, wv_bytes *result) {
  if (result) *result = WV_NONE;
  if (len < 0) return (wv_status)len;
  if (!result) return WV_OK;
  char *data = wv_alloc_unzeroed((uint32_t)len);
  if (len <= WV_FIRST_BYTES_) {
    wv_copy(data, first, (uint32_t)len);
  } else {
    wv_raw_result_read(data, len);
  }
  *result = (wv_bytes){data, (uint32_t)len};
  return WV_OK;
}

// Splits the result of an import into a status and a handle or count.
static inline wv_status wv_split_(int32_t result, int32_t *value) {
  *value = result;
  return result < 0 ? (wv_status)result : WV_OK;
}

// ---- Failures ------------------------------------------------------------------------------
// Returns the message of the latest error, and marks that error as handled. To continue after a
// failed read or write of keys, call this function. Otherwise, the invocation fails.
static inline wv_bytes wv_handle_error(void) {
  char first[WV_FIRST_BYTES_];
  wv_bytes message;
  wv_keep_(wv_raw_error_read(first, sizeof first), first, &message);
  return message;
}

// Ends the invocation and discards its transaction. With WV_BAD_PAYLOAD, an HTTP caller gets the
// status 400, and an event is not retried.
_Noreturn static inline void wv_fail(wv_status status, wv_bytes message) {
  wv_raw_fail(status, WV_IN_(message), 0);
}

// Ends the invocation, and asks for a later retry. An HTTP caller gets the status 429.
_Noreturn static inline void wv_retry_later(int64_t delay_ms) {
  wv_raw_fail(WV_THROTTLED, WV_IN_(WV_TEXT("The function asked for a later retry.")), delay_ms);
}

_Noreturn static inline void wv_fail_at_(wv_status status, wv_bytes text, const char *file,
                                         int line) {
  wv_bytes place = wv_concat(wv_concat(wv_text(file), WV_TEXT(":")), wv_format((uint64_t)line));
  wv_fail(status, wv_concat(wv_concat(place, WV_TEXT(": ")), text));
}

static inline void wv_try_(wv_status status, const char *file, int line) {
  if (status == WV_ABSENT) wv_fail_at_(status, WV_TEXT("The value does not exist."), file, line);
  if (status < 0) wv_fail_at_(status, wv_handle_error(), file, line);
}

// Fails the invocation with the error of a call, unless the call returns WV_OK.
#define WV_TRY(call) wv_try_(call, __FILE__, __LINE__)
// Fails the invocation with a C string, the file and the line.
#define WV_PANIC(text) wv_fail_at_(WV_FAILED, wv_text(text), __FILE__, __LINE__)

// These functions replace those of the C library. They are weak, because each source file that
// includes this header defines them.
__attribute__((weak)) _Noreturn void abort(void) {
  wv_fail(WV_FAILED, WV_TEXT("abort() was called."));
}

__attribute__((weak)) _Noreturn void __assert_fail(const char *test, const char *file, int line,
                                                   const char *function) {
  (void)function;
  wv_fail_at_(WV_FAILED, wv_concat(WV_TEXT("Assertion failed: "), wv_text(test)), file, line);
}

#ifndef assert
#ifdef NDEBUG
#define assert(...) ((void)0)
#else
#define assert(...) ((__VA_ARGS__) ? (void)0 : __assert_fail(#__VA_ARGS__, __FILE__, __LINE__, 0))
#endif
#endif

// ---- Fields --------------------------------------------------------------------------------
// A header or a claim.
typedef struct {
  wv_bytes name, value;
} wv_pair;

typedef struct {
  char *data;
  uint32_t len, capacity;
} wv_buffer_;

static inline void wv_reserve_(wv_buffer_ *buffer, uint32_t more) {
  if (buffer->capacity - buffer->len >= more) return;
  buffer->capacity = buffer->len * 2 + more;
  char *larger = wv_alloc_unzeroed(buffer->capacity);
  wv_copy(larger, buffer->data, buffer->len);
  buffer->data = larger;
}

static inline void wv_put_(wv_buffer_ *fields, wv_tag tag, wv_bytes value) {
  uint32_t head[2] = {tag, value.len};
  wv_reserve_(fields, sizeof head + value.len);
  wv_copy(fields->data + fields->len, head, sizeof head);
  wv_copy(fields->data + fields->len + sizeof head, value.data, value.len);
  fields->len += sizeof head + value.len;
}

static inline void wv_put_number_(wv_buffer_ *fields, wv_tag tag, int64_t value) {
  wv_put_(fields, tag, (wv_bytes){(const char *)&value, sizeof value});
}

static inline void wv_option_(wv_buffer_ *fields, wv_tag tag, wv_bytes value) {
  if (value.data) wv_put_(fields, tag, value);
}

static inline void wv_option_number_(wv_buffer_ *fields, wv_tag tag, int64_t value) {
  if (value) wv_put_number_(fields, tag, value);
}

static inline wv_bytes wv_pairs_(const wv_pair *pairs, uint32_t count) {
  wv_buffer_ fields = {0};
  for (uint32_t i = 0; i < count; i++) {
    wv_put_(&fields, WV_TAG_NAME, pairs[i].name);
    wv_put_(&fields, WV_TAG_VALUE, pairs[i].value);
  }
  return (wv_bytes){fields.data, fields.len};
}

// Returns the next field with a tag, and moves `fields` after that field.
static inline wv_bytes wv_take_(wv_bytes *fields, wv_tag tag) {
  while (fields->len) {
    uint32_t head[2];
    wv_copy(head, fields->data, sizeof head);
    wv_bytes value = {fields->data + sizeof head, head[1]};
    *fields = (wv_bytes){value.data + value.len, fields->len - sizeof head - value.len};
    if (head[0] == tag) return value;
  }
  return WV_NONE;
}

static inline wv_bytes wv_find_(wv_bytes fields, wv_tag tag) { return wv_take_(&fields, tag); }

static inline int64_t wv_number_(wv_bytes field) {
  int64_t value = 0;
  if (field.len == sizeof value) wv_copy(&value, field.data, sizeof value);
  return value;
}

// Takes the next pair from the value of WV_TAG_HEADERS or WV_TAG_CLAIMS. Returns false at the end.
static inline bool wv_next_pair(wv_bytes *pairs, wv_pair *pair) {
  pair->name = wv_take_(pairs, WV_TAG_NAME);
  pair->value = wv_take_(pairs, WV_TAG_VALUE);
  return pair->name.data;
}

// ---- Handles -------------------------------------------------------------------------------
// A stream, batch or lock. The end of the invocation closes all handles.
typedef int32_t wv_handle;

// Subjects of wv_field and wv_header, besides blobs, locks and outbound requests.
enum { WV_INVOCATION = 0, WV_LATEST_CALL = -1 };
// Streams that are always open.
enum { WV_INPUT = 1, WV_RESPONSE = 2 };

// Returns a detail, such as wv_field(WV_INVOCATION, WV_TAG_SUBPATH). WV_NONE if there is none.
static inline wv_bytes wv_field(wv_handle subject, wv_tag tag) {
  char first[WV_FIRST_BYTES_];
  wv_bytes value;
  wv_status status = wv_keep_(wv_raw_field_get(subject, tag, first, sizeof first), first, &value);
  if (status && status != WV_ABSENT) wv_fail(status, wv_handle_error());
  return value;
}

// Returns a numeric detail, such as wv_field_number(blob, WV_TAG_LENGTH). -1 if there is none.
static inline int64_t wv_field_number(wv_handle subject, wv_tag tag) {
  wv_bytes value = wv_field(subject, tag);
  return value.data ? wv_number_(value) : -1;
}

// Reads up to `capacity` bytes. *count is 0 only at the end of the stream.
WV_CHECKED wv_status wv_read(wv_handle stream, void *into, int32_t capacity, int32_t *count) {
  return wv_split_(wv_raw_stream_read(stream, into, capacity), count);
}

static inline wv_status wv_read_rest_(wv_handle stream, uint32_t expected, wv_bytes *bytes) {
  wv_buffer_ all = {0};
  wv_reserve_(&all, expected + 1);
  *bytes = WV_NONE;
  for (int32_t count = 1; count; all.len += (uint32_t)count) {
    wv_reserve_(&all, 1);
    count = wv_raw_stream_read(stream, all.data + all.len, (int32_t)(all.capacity - all.len));
    if (count < 0) return (wv_status)count;
  }
  *bytes = (wv_bytes){all.data, all.len};
  return WV_OK;
}

// Reads the rest of a stream.
WV_CHECKED wv_status wv_read_all(wv_handle stream, wv_bytes *bytes) {
  return wv_read_rest_(stream, WV_FIRST_BYTES_, bytes);
}

// Appends to the response, a blob or an outbound request.
WV_CHECKED wv_status wv_write(wv_handle stream, wv_bytes bytes) {
  return wv_raw_stream_write(stream, WV_IN_(bytes));
}

// Releases a lock, ends a read or an outbound request, or discards a batch or a new blob.
static inline wv_status wv_close(wv_handle handle) { return wv_raw_close(handle); }

#endif
