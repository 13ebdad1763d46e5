// Builds an inverted index. Each line of the input is an id, a tab and words.
#include "waverless/platform.h"

#define BUCKETS 65536

typedef struct posting {
  wv_bytes ids;
  struct posting *next;
} posting;

typedef struct word {
  wv_bytes text;
  posting *first, *last;
  struct word *next;
} word;

static word *buckets[BUCKETS];
static uint32_t output_bytes;

// Removes the text up to a separator from `rest`, and returns that text.
static wv_bytes take(wv_bytes *rest, char separator) {
  wv_bytes taken = {rest->data, 0};
  while (taken.len < rest->len && rest->data[taken.len] != separator) taken.len++;
  uint32_t skipped = taken.len < rest->len ? taken.len + 1 : taken.len;
  *rest = (wv_bytes){rest->data + skipped, rest->len - skipped};
  return taken;
}

static word *find(wv_bytes text) {
  uint32_t hash = 2166136261u;
  for (uint32_t i = 0; i < text.len; i++) hash = (hash ^ (uint8_t)text.data[i]) * 16777619u;
  word **place = &buckets[hash % BUCKETS];
  while (*place && !wv_same((*place)->text, text)) place = &(*place)->next;
  if (!*place) {
    *place = wv_alloc(sizeof(word));
    (*place)->text = text;
    output_bytes += text.len + 1;
  }

  return *place;
}

static void add(wv_bytes text, wv_bytes ids) {
  word *entry = find(text);
  // A word can occur several times in a document.
  if (entry->last && entry->last->ids.data == ids.data) return;

  posting *added = wv_alloc(sizeof(posting));
  added->ids = ids;
  *(entry->last ? &entry->last->next : &entry->first) = added;
  entry->last = added;
  output_bytes += ids.len + 1;
}

static char *append(char *at, wv_bytes text, char separator) {
  wv_copy(at, text.data, text.len);
  at[text.len] = separator;
  return at + text.len + 1;
}

static void respond(void) {
  char *lines = wv_alloc_unzeroed(output_bytes), *at = lines;
  for (uint32_t i = 0; i < BUCKETS; i++) {
    for (word *entry = buckets[i]; entry; entry = entry->next) {
      at = append(at, entry->text, '\t');
      for (posting *one = entry->first; one; one = one->next) {
        at = append(at, one->ids, one->next ? ' ' : '\n');
      }
    }
  }

  wv_respond((wv_bytes){lines, output_bytes});
}

// Returns a line for each word in a part, with the ids of its documents.
WV_EXPORT(map) void map(void) {
  for (wv_bytes part = wv_payload(); part.len;) {
    wv_bytes words = take(&part, '\n');
    wv_bytes id = take(&words, '\t');
    while (words.len) add(take(&words, ' '), id);
  }

  respond();
}

// Joins the lines of each word in a share. They arrive in the order of the parts.
WV_EXPORT(reduce) void reduce(void) {
  for (wv_bytes share = wv_payload(); share.len;) {
    wv_bytes ids = take(&share, '\n');
    wv_bytes text = take(&ids, '\t');
    add(text, ids);
  }

  respond();
}
