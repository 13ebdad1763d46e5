// Counts how often each word occurs, in two open-addressed hash tables: one for words of up to 16
// letters, which fit into one register, and one for longer words.
#ifndef TALLY_H
#define TALLY_H

#include "waverless.h"

#define SHORT_LETTERS 16u
// Number of bytes after the end of a text that tally_add and tally_count may read. Buffers must
// include them.
#define TEXT_SLACK 96u

// Letters in memory order, padded with zeros.
typedef struct {
  uint64_t low;
  uint64_t high;
} short_word;

typedef struct {
  const uint8_t *text;  // 0: free slot
  uint32_t len;
  uint32_t hash;
  uint32_t count;
} long_word;

typedef struct {
  // Words and counts are in the order of their first occurrence, so frequent words share cache lines.
  short_word *shorts;
  uint32_t *short_counts;
  uint32_t *short_index;  // position of a word, plus 1. 0: free slot
  uint32_t short_slots;   // a power of two, like long_slots
  uint32_t short_used;
  long_word *longs;
  uint32_t long_slots;
  uint32_t long_used;
  uint64_t long_letters;
  // Too many words for the memory are counted in `parts` parts. This tally counts the words of
  // `part`.
  uint32_t parts;        // a power of two up to TALLY_PARTS_MAX
  uint32_t part;
  uint32_t full;         // 1: at least one word did not fit
} tally;

// A lower-case word that was counted elsewhere.
typedef struct {
  const uint8_t *text;
  uint32_t len;
  uint32_t count;
} counted_word;

#define TALLY_PARTS_MAX 256u
// Number of words that are looked up together.
#define TALLY_GROUP_WORDS 512u

// The sizes are bounded, so that adding up always fits into the function's memory limit.
#define TALLY_SHORT_SLOTS_MAX (2u << 20)
#define TALLY_LONG_SLOTS_MAX (512u * 1024)
#define TALLY_LONG_LETTERS_MAX (64u << 20)

void tally_begin(tally *words, uint32_t parts, uint32_t part);

// Counts the words of a text. Long words are converted to lower case in place, because the tally
// points to them.
void tally_count(tally *words, uint8_t *text, uint32_t len);

// Adds a lower-case word that was counted elsewhere. A new long word is copied.
void tally_add(tally *words, const uint8_t *text, uint32_t len, uint32_t count);

// Like tally_add, for up to TALLY_GROUP_WORDS words.
void tally_add_all(tally *words, const counted_word *group, uint32_t used);

static inline uint32_t short_len(short_word word) {
  return word.high ? 16 - (uint32_t)__builtin_clzll(word.high) / 8
                   : 8 - (uint32_t)__builtin_clzll(word.low) / 8;
}

#endif
