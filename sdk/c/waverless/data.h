// Keys, batches, locks and blobs. Include platform.h instead of this file.
#ifndef WAVERLESS_DATA_H
#define WAVERLESS_DATA_H

#include "base.h"

// Pass this as the batch of a write that joins the function's transaction directly. With
// `commit: immediate`, such a write commits at once.
enum { WV_NO_BATCH = 0 };

// ---- Keys ----------------------------------------------------------------------------------
typedef struct {
  wv_bytes key;
  wv_bytes value;         // WV_NONE if the key does not exist
  int64_t revision;       // 0 for an uncommitted write of this invocation
  int64_t expires_at_ms;  // Unix time, or 0 if the key does not expire
} wv_entry;

static inline wv_entry wv_entry_(wv_bytes fields) {
  return (wv_entry){wv_find_(fields, WV_TAG_KEY), wv_find_(fields, WV_TAG_VALUE),
                    wv_number_(wv_find_(fields, WV_TAG_REVISION)),
                    wv_number_(wv_find_(fields, WV_TAG_EXPIRES_AT_MS))};
}

// Reads a key. A missing key is no error: entry->value.data is then null.
WV_CHECKED wv_status wv_kv_get(wv_bytes key, wv_entry *entry) {
  char first[WV_FIRST_BYTES_];
  int64_t meta[2] = {0};
  int32_t len = wv_raw_kv_get(WV_IN_(key), first, sizeof first, meta);
  *entry = (wv_entry){key, WV_NONE, meta[0], meta[1]};
  return len == WV_ABSENT ? WV_OK : wv_keep_(len, first, &entry->value);
}

// Reads `count` keys from one snapshot per partition, and fills as many entries.
WV_CHECKED wv_status wv_kv_get_many(const wv_bytes *keys, uint32_t count, wv_entry *entries) {
  wv_buffer_ fields = {0};
  for (uint32_t i = 0; i < count; i++) wv_put_(&fields, WV_TAG_KEY, keys[i]);
  char first[WV_FIRST_BYTES_];
  wv_bytes all;
  wv_status status = wv_keep_(wv_raw_kv_get_many(WV_IN_(fields), first, sizeof first), first, &all);
  for (uint32_t i = 0; i < count; i++) {
    entries[i] = wv_entry_(wv_take_(&all, WV_TAG_ENTRY));
    entries[i].key = keys[i];
  }
  return status;
}

// A scan in key order. Set `prefix`, or `from` and `to`, and leave the internal members zero.
typedef struct {
  wv_bytes prefix;
  wv_bytes from, to;  // the first key, and the first key after the range
  bool reverse;
  uint32_t limit;      // maximum number of entries, or 0 for all
  uint32_t page_size;  // entries that are read at once, or 0 for the node's default
  bool keys_only;      // loads no values, so that the entries have empty values
  wv_bytes page_, cursor_;
  uint32_t count_;
} wv_scan;

// Reads the next entry. After the last one, entry->value.data is null. Pages stay in memory.
WV_CHECKED wv_status wv_kv_scan(wv_scan *scan, wv_entry *entry) {
  *entry = (wv_entry){0};
  while (!scan->limit || scan->count_ < scan->limit) {
    wv_bytes next = wv_take_(&scan->page_, WV_TAG_ENTRY);
    if (next.data) {
      *entry = wv_entry_(next);
      scan->count_++;
      break;
    }
    if (scan->page_.data && !scan->cursor_.data) break;

    uint32_t size = scan->page_size, left = scan->limit - scan->count_;
    if (scan->limit && (!size || left < size)) size = left;
    wv_buffer_ fields = {0};
    wv_option_(&fields, WV_TAG_PREFIX, scan->prefix);
    wv_option_(&fields, WV_TAG_FROM, scan->from);
    wv_option_(&fields, WV_TAG_TO, scan->to);
    wv_option_(&fields, WV_TAG_CURSOR, scan->cursor_);
    wv_option_number_(&fields, WV_TAG_REVERSE, scan->reverse);
    wv_option_number_(&fields, WV_TAG_KEYS_ONLY, scan->keys_only);
    wv_option_number_(&fields, WV_TAG_LIMIT, size);
    char first[WV_FIRST_BYTES_];
    int32_t len = wv_raw_kv_scan(WV_IN_(fields), first, sizeof first);
    if (wv_keep_(len, first, &scan->page_)) return (wv_status)len;
    scan->cursor_ = wv_find_(scan->page_, WV_TAG_CURSOR);
  }
  return WV_OK;
}

// Set at most one member. By default, a key does not expire.
typedef struct {
  int64_t lifetime_ms;
  int64_t expires_at_ms;  // Unix time
} wv_set_options;

// Writes a value.
WV_CHECKED wv_status wv_kv_set(wv_handle batch, wv_bytes key, wv_bytes value,
                               const wv_set_options *options) {
  wv_buffer_ fields = {0};
  if (options) {
    wv_option_number_(&fields, WV_TAG_LIFETIME_MS, options->lifetime_ms);
    wv_option_number_(&fields, WV_TAG_EXPIRES_AT_MS, options->expires_at_ms);
  }
  return wv_raw_kv_set(batch, WV_IN_(key), WV_IN_(value), WV_IN_(fields));
}

// Deletes a key, if it exists.
WV_CHECKED wv_status wv_kv_delete(wv_handle batch, wv_bytes key) {
  return wv_raw_kv_delete(batch, WV_IN_(key));
}

// ---- Batches -------------------------------------------------------------------------------
// Opens a batch, whose writes take effect together or not at all.
WV_CHECKED wv_status wv_batch_open(wv_handle *batch) {
  return wv_split_(wv_raw_batch_open(), batch);
}

// These functions add a condition to a batch.
WV_CHECKED wv_status wv_require_revision(wv_handle batch, wv_bytes key, int64_t revision) {
  return wv_raw_batch_require(batch, WV_IN_(key), revision);
}

WV_CHECKED wv_status wv_require_absent(wv_handle batch, wv_bytes key) {
  return wv_raw_batch_require(batch, WV_IN_(key), -1);
}

WV_CHECKED wv_status wv_require_present(wv_handle batch, wv_bytes key) {
  return wv_raw_batch_require(batch, WV_IN_(key), -2);
}

// Writes and closes a batch. *outcome gets the revision, which is 0 in a transaction, or after
// WV_CONDITION_FAILED the index of the condition. `outcome` can be null.
WV_CHECKED wv_status wv_batch_commit(wv_handle batch, int64_t *outcome) {
  return wv_raw_batch_commit(batch, outcome);
}

// ---- Locks ---------------------------------------------------------------------------------
typedef enum { WV_EXCLUSIVE, WV_SHARED } wv_lock_mode;

// Waits for a lock, which wv_close releases. Its fields EPOCH and REVISION are the fencing token.
WV_CHECKED wv_status wv_lock_acquire(wv_bytes key, wv_lock_mode mode, wv_handle *lock) {
  return wv_split_(wv_raw_lock_acquire(WV_IN_(key), mode), lock);
}

// ---- Blobs ---------------------------------------------------------------------------------
// Opens a value for wv_read, or returns WV_ABSENT. The blob has the fields LENGTH, REVISION,
// CONTENT_TYPE and FILE_NAME.
WV_CHECKED wv_status wv_blob_open(wv_bytes key, wv_handle *blob) {
  return wv_split_(wv_raw_blob_open(WV_IN_(key)), blob);
}

// Sets the position of the next read, from 0 to the length.
WV_CHECKED wv_status wv_blob_seek(wv_handle blob, int64_t offset) {
  return wv_raw_blob_seek(blob, offset);
}

typedef struct {
  wv_bytes content_type, file_name;
} wv_blob_options;

// Creates a blob for wv_write. Without wv_blob_set, the blob is discarded.
WV_CHECKED wv_status wv_blob_create(wv_bytes key, const wv_blob_options *options, wv_handle *blob) {
  wv_buffer_ fields = {0};
  if (options) {
    wv_option_(&fields, WV_TAG_CONTENT_TYPE, options->content_type);
    wv_option_(&fields, WV_TAG_FILE_NAME, options->file_name);
  }
  return wv_split_(wv_raw_blob_create(WV_IN_(key), WV_IN_(fields)), blob);
}

// Makes a blob the value of its key, and closes the blob. With lifetime 0, the key does not expire.
WV_CHECKED wv_status wv_blob_set(wv_handle batch, wv_handle blob, int64_t lifetime_ms) {
  wv_buffer_ fields = {0};
  wv_option_number_(&fields, WV_TAG_LIFETIME_MS, lifetime_ms);
  return wv_raw_blob_set(batch, blob, WV_IN_(fields));
}

#endif
