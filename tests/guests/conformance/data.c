// Keys, batches, locks, blobs and their limits.
#include "check.h"

// The test has stored k_old = "old".
EXPORT(keys) {
  int64_t meta[2];
  GIVES(wv_raw_kv_get(S("k_old"), OUT, meta), "old");
  CHECK(meta[0] > 0 && meta[1] == 0);
  ABSENT(wv_raw_kv_get(S("k_a"), OUT, 0));
  ABSENT(wv_raw_error_read(OUT));
  OK(wv_raw_kv_set(0, S("k_a"), S("apple"), NONE));
  OK(wv_raw_kv_set(0, S("k_b"), NONE, NONE));
  GIVES(wv_raw_kv_get(S("k_b"), OUT, 0), "");

  out[0] = '?';
  CHECK(wv_raw_kv_get(S("k_a"), out, 4, 0) == 5 && out[0] == '?');
  CHECK(wv_raw_result_read(out, 1) == 5);
  GIVES(wv_raw_result_read(OUT), "apple");
  FAILS(wv_raw_result_read(OUT), INVALID_STATE);

  span many = result(wv_raw_kv_get_many(WITH(TEXT(KEY, "k_none"), TEXT(KEY, "k_a")), OUT));
  CHECK(find(many, WV_TAG_ENTRY, 0).len == 0);
  CHECK(has(find(many, WV_TAG_ENTRY, 1), WV_TAG_VALUE, S("apple")));
  OK(wv_raw_kv_delete(0, S("k_old")));
  ABSENT(wv_raw_kv_get(S("k_old"), OUT, 0));

  FAILS(wv_raw_kv_get(S("other"), OUT, 0), PERMISSION_DENIED);
  FAILS(wv_raw_kv_get(S("@net/k_a"), OUT, 0), PERMISSION_DENIED);
  FAILS(wv_raw_kv_get_many(WITH(TEXT(KEY, "other")), OUT), PERMISSION_DENIED);
  FAILS(wv_raw_kv_get_many(WITH(TEXT(ID, "k_a")), OUT), INVALID_ARGUMENT);
  FAILS(wv_raw_kv_delete(0, S("other")), PERMISSION_DENIED);
  FAILS(wv_raw_kv_set(0, S("other"), NONE, NONE), PERMISSION_DENIED);
  FAILS(wv_raw_kv_set(0, S("k_a"), large, MIB + 1, NONE), TOO_LARGE);
  FAILS(wv_raw_kv_set(9, S("k_a"), NONE, NONE), BAD_HANDLE);
  FAILS(wv_raw_kv_set(0, S("k_a"), NONE, S("cut")), INVALID_ARGUMENT);
  FAILS(wv_raw_kv_set(0, S("k_a"), NONE, WITH(NUMBER(DELAY_MS, 1))), INVALID_ARGUMENT);
  FAILS(wv_raw_kv_set(0, S("k_a"), NONE, WITH(NUMBER(LIFETIME_MS, 0))), INVALID_ARGUMENT);
  FAILS(wv_raw_kv_set(0, S("k_a"), NONE, WITH(TEXT(LIFETIME_MS, "5"))), INVALID_ARGUMENT);
  GIVES(wv_raw_kv_get(S("k_a"), OUT, 0), "apple");
}

EXPORT(lifetimes) {
  int64_t now = wv_raw_clock_now(0) / 1000000;
  OK(wv_raw_kv_set(0, S("k_1"), NONE, WITH(NUMBER(LIFETIME_MS, 1000))));
  OK(wv_raw_kv_set(0, S("k_2"), NONE, WITH(NUMBER(EXPIRES_AT_MS, now + 2000))));
  OK(wv_raw_blob_set(0, wv_raw_blob_create(S("k_3"), NONE), WITH(NUMBER(LIFETIME_MS, 3000))));
}

EXPORT(scans) {
  OK(wv_raw_kv_set(0, S("k_a"), S("a"), NONE));
  OK(wv_raw_kv_set(0, S("k_z"), S("z"), NONE));
  for (int reverse = 0; reverse < 2; reverse++) {
    char seen[8];
    int count = 0;
    for (span cursor = {out, 0}; cursor.len >= 0;) {
      span page = result(wv_raw_kv_scan(WITH(TEXT(PREFIX, "k_"), NUMBER(LIMIT, 1), NUMBER(REVERSE, reverse),
                                             add(WV_TAG_CURSOR, cursor.at, cursor.len)), OUT));
      CHECK(count < 3);
      seen[count++] = *find(find(page, WV_TAG_ENTRY, 0), WV_TAG_VALUE, 0).at;
      cursor = find(page, WV_TAG_CURSOR, 0);
    }
    CHECK(equal(seen, count, reverse ? "zoa" : "aoz", 3));
  }
  span page = result(wv_raw_kv_scan(WITH(TEXT(FROM, "k_b"), TEXT(TO, "k_z")), OUT));
  CHECK(has(find(page, WV_TAG_ENTRY, 0), WV_TAG_KEY, S("k_old")) && find(page, WV_TAG_ENTRY, 1).len < 0);
  FAILS(wv_raw_kv_scan(WITH(TEXT(PREFIX, "other")), OUT), PERMISSION_DENIED);
  FAILS(wv_raw_kv_scan(WITH(TEXT(PREFIX, "k_"), TEXT(TO, "k_z")), OUT), INVALID_ARGUMENT);
  FAILS(wv_raw_kv_scan(WITH(TEXT(PREFIX, "k_"), TEXT(PREFIX, "k_")), OUT), INVALID_ARGUMENT);
  FAILS(wv_raw_kv_scan(WITH(TEXT(PREFIX, "k_z"), TEXT(CURSOR, "k_a")), OUT), INVALID_ARGUMENT);
}

EXPORT(batches) {
  int64_t meta[2], outcome;
  OK(wv_raw_kv_get(S("k_old"), OUT, meta));
  int32_t batch = wv_raw_batch_open();
  OK(wv_raw_blob_set(batch, wv_raw_blob_create(S("k_a"), NONE), NONE));
  OK(wv_raw_batch_require(batch, S("k_old"), IS_PRESENT));
  OK(wv_raw_batch_require(batch, S("k_old"), meta[0] + 1));
  CHECK(wv_raw_batch_commit(batch, &outcome) == WV_CONDITION_FAILED && outcome == 1);
  FAILS(wv_raw_batch_commit(batch, 0), BAD_HANDLE);

  batch = wv_raw_batch_open();
  OK(wv_raw_kv_set(batch, S("k_a"), S("half"), NONE));
  FAILS(wv_raw_batch_require(batch, S("k_old"), -3), INVALID_ARGUMENT);
  FAILS(wv_raw_batch_commit(batch, 0), INVALID_ARGUMENT);

  batch = wv_raw_batch_open();
  OK(wv_raw_kv_set(batch, S("k_a"), S("whole"), NONE));
  OK(wv_raw_kv_delete(batch, S("k_old")));
  OK(wv_raw_batch_require(batch, S("k_a"), IS_ABSENT));
  OK(wv_raw_batch_require(batch, S("k_old"), meta[0]));
  ABSENT(wv_raw_kv_get(S("k_a"), OUT, 0));
  OK(wv_raw_batch_commit(batch, &outcome));
  GIVES(wv_raw_kv_get(S("k_a"), OUT, meta), "whole");
  CHECK(outcome == meta[0]);
  FAILS(wv_raw_batch_require(0, S("k_a"), IS_ABSENT), BAD_HANDLE);
  OK(wv_raw_batch_commit(wv_raw_batch_open(), 0));
}

EXPORT(locks) {
  int32_t first = wv_raw_lock_acquire(S("k_a"), 0), second = wv_raw_lock_acquire(S("k_b"), 1);
  CHECK(number(first, WV_TAG_EPOCH) >= 0 && number(second, WV_TAG_REVISION) > number(first, WV_TAG_REVISION));
  OK(wv_raw_kv_set(0, S("k_a"), S("locked"), NONE));
  OK(wv_raw_close(first));
  FAILS(wv_raw_close(first), BAD_HANDLE);
  FAILS(wv_raw_lock_acquire(S("other"), 0), PERMISSION_DENIED);
  FAILS(wv_raw_lock_acquire(S("k_a"), 2), INVALID_ARGUMENT);
}

EXPORT(blobs) {
  for (int at = 0; at < 2 * MIB; at++) large[at] = (char)(at % 251);
  int32_t blob = wv_raw_blob_create(S("k_a"), WITH(TEXT(CONTENT_TYPE, "a/b"), TEXT(FILE_NAME, "c.d")));
  OK(wv_raw_stream_write(blob, large, 7));
  OK(wv_raw_stream_write(blob, large + 7, 2 * MIB - 7));
  FAILS(wv_raw_stream_read(blob, OUT), BAD_HANDLE);
  ABSENT(wv_raw_blob_open(S("k_a")));
  OK(wv_raw_blob_set(0, blob, NONE));
  FAILS(wv_raw_stream_write(blob, S("late")), BAD_HANDLE);

  blob = wv_raw_blob_open(S("k_a"));
  CHECK(number(blob, WV_TAG_LENGTH) == 2 * MIB);
  GIVES(wv_raw_field_get(blob, WV_TAG_CONTENT_TYPE, OUT), "a/b");
  GIVES(wv_raw_field_get(blob, WV_TAG_FILE_NAME, OUT), "c.d");
  int32_t at = 3;
  OK(wv_raw_blob_seek(blob, at));
  for (int32_t len; (len = wv_raw_stream_read(blob, OUT)) > 0; at += len) {
    CHECK(equal(out, len, large + at, len));
  }
  CHECK(at == 2 * MIB);
  FAILS(wv_raw_blob_seek(blob, at + 1), INVALID_ARGUMENT);
  FAILS(wv_raw_stream_read(blob, NONE), INVALID_ARGUMENT);
  GIVES(wv_raw_stream_read(wv_raw_blob_open(S("k_old")), OUT), "old");
  FAILS(wv_raw_blob_open(S("other")), PERMISSION_DENIED);
  FAILS(wv_raw_blob_create(S("other"), NONE), PERMISSION_DENIED);
}

EXPORT(limits) {
  FAILS(wv_raw_config_get(large, 65537, OUT), TOO_LARGE);
  int32_t batch = wv_raw_batch_open();
  for (int count = 0; count < 63; count++) OK(wv_raw_message_send(batch, S("net/sink"), large, MIB, NONE));
  FAILS(wv_raw_kv_set(batch, S("k_a"), large, MIB, NONE), TOO_LARGE);
  OK(wv_raw_close(batch));
  OK(wv_raw_kv_set(0, S("k_a"), large, MIB, NONE));

  for (list_len = 0; list_len < 65 * 11;) TEXT(KEY, "k_a");
  FAILS(wv_raw_kv_get_many(list, list_len, OUT), TOO_LARGE);
  for (list_len = 0; list_len < 10001 * 9;) TEXT(KEY, "k");
  FAILS(wv_raw_kv_get_many(list, list_len, OUT), TOO_LARGE);

  int32_t blob = wv_raw_blob_create(S("k_b"), NONE);
  OK(wv_raw_stream_write(blob, large, MIB));
  OK(wv_raw_blob_set(0, blob, NONE));
  for (int count = 0; count < 255; count++) OK(wv_raw_close(wv_raw_blob_open(S("k_b"))));
  FAILS(wv_raw_blob_open(S("k_b")), TOO_LARGE);

  for (int count = 0; count < 1024; count++) OK(wv_raw_batch_open());
  FAILS(wv_raw_batch_open(), TOO_LARGE);
}

// Responds with the result of a write that the store may refuse.
EXPORT(refused) {
  int32_t code = wv_raw_kv_set(0, S("k_a"), large, 4096, NONE);
  wv_raw_error_read(OUT);
  wv_raw_stream_write(RESPONSE, &code, 4);
}

EXPORT(ignore_write) {
  wv_raw_kv_set(0, S("k_a"), S("half"), NONE);
  wv_raw_kv_set(0, S("other"), S("half"), NONE);
}

EXPORT(ignore_read) {
  wv_raw_kv_get(S("other"), OUT, 0);
  wv_raw_kv_set(0, S("k_a"), S("guessed"), NONE);
}

EXPORT(bad_pointer) { wv_raw_job_enqueue(0, S("net/sink"), NONE, NONE, (void *)-8, 64); }

// The called function changes k_old between the two reads of the first run.
EXPORT(conflict) {
  int32_t len = wv_raw_kv_get(S("k_old"), large, 16, 0);
  OK(wv_raw_call(S("net/disturb"), NONE, NONE, OUT));
  ABSENT(wv_raw_kv_get(S("k_b"), OUT, 0));
  OK(wv_raw_kv_set(0, S("k_a"), large, len, NONE));
}

__attribute__((import_module("env"), import_name("write_result"))) void write_result(const void *, int32_t);
__attribute__((import_module("env"), import_name("kv_batch_ope"))) void kv_batch(void *, int32_t, void *);

// Writes through the original interface, and traps afterwards if there is input.
EXPORT(mixed) {
  int32_t id, set[] = {1, 1, (int32_t) "k_a", 3, (int32_t) "env", 3};
  kv_batch(set, 6, &id);
  write_result(out, wv_raw_kv_get(S("k_a"), OUT, 0));
  if (wv_raw_stream_read(INPUT, OUT) > 0) __builtin_trap();
}
