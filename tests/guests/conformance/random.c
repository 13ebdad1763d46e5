// Calls one function with random arguments. The input is the function's index and a seed.
#include "check.h"

#define PICK(items) items[next() % (sizeof items / sizeof *items)]
#define BYTES(index) texts[index].at, texts[index].len
#define ROOM (void *)room.at, room.len
#define FIELDS list, list_len

static uint64_t state;

static uint32_t next(void) {
  state = state * 6364136223846793005u + 1442695040888963407u;
  return state >> 33;
}

static int64_t any(void) {
  static const int64_t edges[] = {0, 1, 2, -1, -2, 200, INT32_MAX, INT64_MAX, INT64_MIN, 253402300799999};
  return next() % 3 ? PICK(edges) : next() % 60;
}

static int32_t handle(void) { return next() % 2 ? 0 : (int32_t)(next() % 9) - 1; }

static span text(void) {
  static const span texts[] = {{S("k_a")}, {S("k_")}, {S("echo")}, {S("net/sink")}, {S("net/flow")}, {S("1")},
                               {S("")}, {S("@")}, {S("@/")}, {S("\xff")}, {S("a\0\n")}, {large, 2000}};
  return PICK(texts);
}

static span damage(span range) { return next() % 20 ? range : (span){(char *)(int32_t)any(), any()}; }

static int64_t call(int32_t function) {
  span texts[5], room = damage((span){out, next() % 64});
  for (int index = 0; index < 5; index++) texts[index] = damage(text());
  for (int32_t tag = 1 + next() % 38; next() % 2; tag++) {
    int64_t value = any();
    span field = next() % 2 ? text() : (span){(char *)&value, 8};
    add(tag, field.at, field.len);
  }
  if (next() % 10 == 0) list_len /= 2;

  // The test's clock stands still, so a sleep must not be positive.
  switch (function) {
    case 0: return wv_raw_result_read(ROOM);
    case 1: return wv_raw_error_read(ROOM);
    case 2: wv_raw_fail(any(), BYTES(1), any());
    case 3: return wv_raw_field_get(handle(), any(), ROOM);
    case 4: return wv_raw_header_get(handle(), BYTES(1), ROOM);
    case 5: return wv_raw_response_start(any(), FIELDS);
    case 6: return wv_raw_config_get(BYTES(0), ROOM);
    case 7: return wv_raw_secret_get(BYTES(0), ROOM);
    case 8: return wv_raw_log(any(), BYTES(1));
    case 9: return wv_raw_clock_now(any());
    case 10: return wv_raw_random_fill(ROOM);
    case 11: return wv_raw_sleep(-(any() & INT64_MAX));
    case 12: return wv_raw_stream_read(handle(), ROOM);
    case 13: return wv_raw_stream_write(handle(), BYTES(1));
    case 14: return wv_raw_response_flush();
    case 15: return wv_raw_close(handle());
    case 16: return wv_raw_kv_get(BYTES(0), ROOM, (void *)room.at);
    case 17: return wv_raw_kv_get_many(FIELDS, ROOM);
    case 18: return wv_raw_kv_scan(FIELDS, ROOM);
    case 19: return wv_raw_kv_set(handle(), BYTES(1), BYTES(2), FIELDS);
    case 20: return wv_raw_kv_delete(handle(), BYTES(1));
    case 21: return wv_raw_batch_open();
    case 22: return wv_raw_batch_require(handle(), BYTES(1), any());
    case 23: return wv_raw_batch_commit(handle(), (void *)room.at);
    case 24: return wv_raw_lock_acquire(BYTES(0), any());
    case 25: return wv_raw_blob_open(BYTES(0));
    case 26: return wv_raw_blob_seek(handle(), any());
    case 27: return wv_raw_blob_create(BYTES(0), FIELDS);
    case 28: return wv_raw_blob_set(handle(), handle(), FIELDS);
    case 29: return wv_raw_message_send(handle(), BYTES(1), BYTES(2), FIELDS);
    case 30: return wv_raw_job_enqueue(handle(), BYTES(1), BYTES(2), FIELDS, ROOM);
    case 31: return wv_raw_job_progress(any(), BYTES(1));
    case 32: return wv_raw_timer_set(handle(), BYTES(1), BYTES(2), BYTES(3), FIELDS);
    case 33: return wv_raw_timer_delete(handle(), BYTES(1));
    case 34: return wv_raw_workflow_start(handle(), BYTES(1), BYTES(2), FIELDS, ROOM);
    case 35: return wv_raw_workflow_signal(handle(), BYTES(1), BYTES(2), BYTES(3), BYTES(4));
    case 36: return wv_raw_workflow_cancel(handle(), BYTES(1), BYTES(2));
    case 37: return wv_raw_call(BYTES(0), BYTES(1), FIELDS, ROOM);
    case 38: return wv_raw_http_open(BYTES(0), BYTES(1), FIELDS);
    case 39: return wv_raw_http_send(handle(), BYTES(1));
    case 40: return wv_raw_event_next(ROOM);
    case 41: return wv_raw_event_fail(BYTES(0));
    case 42: return wv_raw_job_output(BYTES(1));
    default: __builtin_trap();
  }
}

EXPORT(random) {
  int32_t input[2];
  wv_raw_stream_read(INPUT, input, sizeof input);
  state = input[1];
  wv_raw_batch_open();
  wv_raw_blob_open(S("k_old"));
  wv_raw_http_open(S("GET"), S("no URL"), NONE);
  if (next() % 4 == 0) wv_raw_blob_create(S("k_b"), NONE);
  int64_t code = call(input[0]);
  CHECK(code >= WV_THROTTLED || (code <= WV_ABSENT && code >= WV_HTTP_FAILED));
  CHECK(code >= 0 || code == WV_ABSENT || wv_raw_error_read(OUT) > 0);
}
