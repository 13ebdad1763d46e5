// Compact format of the value of wordcount_{run}-{i}, the word counts of one slice:
//
//   flags (1 byte), head length, head, then for each word: length, letters, count
//
// Numbers are varints. The head holds the letters at the start of the slice if they are part of a
// word that began in an earlier slice (CONTINUES), or if the slice consists of letters only and the
// word may continue in the next slice (WHOLE).
#ifndef COUNTS_H
#define COUNTS_H

#include "tally.h"

#define COUNTS_CONTINUES 1u
#define COUNTS_WHOLE 2u

typedef struct {
  uint32_t flags;
  const uint8_t *head;
  uint32_t head_len;
} slice_head;

typedef struct {
  const uint8_t *at;
  const uint8_t *end;
} counts_reader;

// Upper bound of the bytes that write_counts touches. A number takes at most 5 bytes.
static inline uint32_t counts_bytes_of(slice_head head, const tally *words) {
  return 6 + head.head_len + words->short_used * (SHORT_LETTERS + 6) + words->long_used * 10 +
         (uint32_t)words->long_letters;
}

// Maximum size of the counts of a slice with this many bytes.
static inline uint32_t counts_bytes_max(uint32_t slice_bytes) {
  return slice_bytes + slice_bytes / 2 + 256;
}

// Writes the value and returns its length. `to` needs TEXT_SLACK more bytes than the value.
uint32_t write_counts(uint8_t *to, slice_head head, const tally *words);

// Fails the invocation if the value does not have the format above.
slice_head read_head(counts_reader *value);
// Adds all words to `into`. TEXT_SLACK bytes after the value must be readable.
void read_words(counts_reader *value, tally *into);

#endif
