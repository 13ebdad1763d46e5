// Assertions and field lists for the conformance guest. A failed check names its file and line.
#include "waverless/imports.h"

#define EXPORT(name) __attribute__((export_name(#name))) void export_##name(void)
#define S(text) text, (int32_t)sizeof text - 1
#define NONE 0, 0
#define OUT out, (int32_t)sizeof out
#define QUOTE(line) #line
#define PLACE(line) __FILE_NAME__ ":" QUOTE(line)
#define CHECK(condition) check(condition, S(PLACE(__LINE__)))
#define OK(call) CHECK((call) >= 0)
#define FAILS(call, code) CHECK((call) == WV_##code && wv_raw_error_read(OUT) > 0)
#define ABSENT(call) CHECK((call) == WV_ABSENT)
#define GIVES(call, text) CHECK(equal(out, call, S(text)))

// WITH(TEXT(ID, "a"), NUMBER(DELAY_MS, 5)) is the address and length of a list of fields.
#define WITH(...) list, (list_len = 0, __VA_ARGS__, list_len)
#define TEXT(tag, text) add(WV_TAG_##tag, S(text))
#define NUMBER(tag, number) add(WV_TAG_##tag, &(int64_t){number}, 8)

enum { INPUT = 1, RESPONSE = 2, LATEST_CALL = -1, IS_ABSENT = -1, IS_PRESENT = -2, MIB = 1 << 20 };

typedef struct {
  const char *at;
  int32_t len;
} span;

static char out[4096], list[100000], large[2 * MIB];
static int32_t list_len;

static inline void check(int condition, const char *place, int32_t len) {
  if (condition) return;
  __builtin_memcpy(out, place, len);
  out[len++] = ' ';
  int32_t more = wv_raw_error_read(out + len, 2048);
  wv_raw_fail(WV_FAILED, out, len + (more > 0 ? more : 0), 0);
}

static inline int equal(const char *one, int32_t len, const char *other, int32_t other_len) {
  if (len != other_len) return 0;
  while (len > 0 && one[len - 1] == other[len - 1]) len--;
  return len == 0;
}

static inline void add(int32_t tag, const void *value, int32_t len) {
  __builtin_memcpy(list + list_len, (int32_t[]){tag, len}, 8);
  __builtin_memcpy(list + list_len + 8, value, len);
  list_len += 8 + len;
}

// Returns the field with a tag after skipping some. The length is -1 if there is none.
static inline span find(span fields, int32_t tag, int skipped) {
  for (int32_t at = 0, head[2]; at < fields.len; at += 8 + head[1]) {
    __builtin_memcpy(head, fields.at + at, 8);
    if (head[0] == tag && skipped-- == 0) return (span){fields.at + at + 8, head[1]};
  }
  return (span){0, -1};
}

static inline int has(span fields, int32_t tag, const char *text, int32_t len) {
  span value = find(fields, tag, 0);
  return equal(value.at, value.len, text, len);
}

static inline span result(int32_t len) {
  OK(len);
  return (span){out, len};
}

static inline int64_t number(int32_t subject, int32_t tag) {
  int64_t value;
  return wv_raw_field_get(subject, tag, &value, 8) == 8 ? value : -1;
}

static inline void respond(int32_t len) { OK(wv_raw_stream_write(RESPONSE, out, result(len).len)); }
