#include "tally.h"

#include <wasm_simd128.h>

#include "text.h"

#define SHORT_SLOTS_MIN 32768u
#define LONG_SLOTS_MIN 256u
// The word boundaries of this many bytes are found before the words are counted.
#define CHUNK_BYTES (2 * TALLY_GROUP_WORDS)

static inline uint64_t mix(uint64_t low, uint64_t high) {
  return low * 0x9E3779B97F4A7C15u + high * 0xD6E8FEB86659FD93u;
}

// The upper bits of the hash are mixed best. The slot and the part use different ones.
static inline uint32_t slot_of(uint64_t hash) { return (uint32_t)(hash >> 40); }
static inline int wanted(const tally *words, uint64_t hash) {
  return ((hash >> 32) & (words->parts - 1)) == words->part;
}

// ---- Short words ---------------------------------------------------------------------------
static void allocate_shorts(tally *words, uint32_t slots) {
  words->short_slots = slots;
  words->short_used = 0;
  words->short_index = wv_alloc(slots * sizeof(uint32_t));
  words->shorts = wv_alloc(slots / 2 * sizeof(short_word));
  words->short_counts = wv_alloc(slots / 2 * sizeof(uint32_t));
}

void tally_begin(tally *words, uint32_t parts, uint32_t part) {
  *words = (tally){.parts = parts, .part = part};
  allocate_shorts(words, SHORT_SLOTS_MIN);
}

static inline int same(short_word left, short_word right) {
  return ((left.low ^ right.low) | (left.high ^ right.high)) == 0;
}

// Returns the position of a word, and adds the word if it is new. The table must have room.
static inline uint32_t find_short(tally *words, short_word word) {
  for (uint32_t slot = slot_of(mix(word.low, word.high));; slot++) {
    uint32_t *entry = words->short_index + (slot & (words->short_slots - 1));
    if (!*entry) {
      words->shorts[words->short_used] = word;
      *entry = words->short_used + 1;
      return words->short_used++;
    }
    if (same(words->shorts[*entry - 1], word)) return *entry - 1;
  }
}

static inline void add_short(tally *words, short_word word, uint32_t count) {
  words->short_counts[find_short(words, word)] += count;
}

// Doubles the table if more words could fill over half of it. Returns 0 at the maximum size.
static int make_room_for_shorts(tally *words, uint32_t more) {
  if (words->short_used + more <= words->short_slots / 2) return 1;
  if (words->short_slots == TALLY_SHORT_SLOTS_MAX) {
    words->full = 1;
    return 0;
  }
  tally old = *words;
  allocate_shorts(words, old.short_slots * 2);
  for (uint32_t i = 0; i < old.short_used; i++) add_short(words, old.shorts[i], old.short_counts[i]);
  return 1;
}

static inline short_word short_of(v128_t letters) {
  return (short_word){(uint64_t)wasm_i64x2_extract_lane(letters, 0),
                      (uint64_t)wasm_i64x2_extract_lane(letters, 1)};
}

// Returns the first `len` of 16 bytes, followed by zeros.
static inline v128_t first(v128_t bytes, uint32_t len) {
  static const uint8_t keep[2 * SHORT_LETTERS] = {
      255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255};
  return wasm_v128_and(bytes, wasm_v128_load(keep + SHORT_LETTERS - len));
}

// ---- Long words ----------------------------------------------------------------------------
static uint64_t hash_long(const uint8_t *text, uint32_t len) {
  uint64_t hash = len;
  uint32_t at = 0;
  for (; at + 8 <= len; at += 8) {
    uint64_t eight;
    __builtin_memcpy(&eight, text + at, 8);
    hash = mix(hash, eight);
  }
  uint64_t rest = 0;
  for (; at < len; at++) rest = rest << 8 | text[at];
  return mix(hash, rest);
}

static long_word *long_slot(const tally *words, const uint8_t *text, uint32_t len, uint64_t hash) {
  uint32_t mask = words->long_slots - 1;
  uint32_t slot = slot_of(hash) & mask;
  for (;;) {
    long_word *found = words->longs + slot;
    if (!found->text) return found;
    if (found->hash == (uint32_t)hash && found->len == len &&
        wv_equal((const char *)found->text, (const char *)text, len)) {
      return found;
    }
    slot = (slot + 1) & mask;
  }
}

static int grow_longs(tally *words) {
  tally old = *words;
  if (old.long_slots == TALLY_LONG_SLOTS_MAX) return 0;
  words->long_slots = old.long_slots ? old.long_slots * 2 : LONG_SLOTS_MIN;
  words->longs = wv_alloc(words->long_slots * sizeof(long_word));
  for (uint32_t i = 0; i < old.long_slots; i++) {
    const long_word *word = old.longs + i;
    if (!word->text) continue;
    *long_slot(words, word->text, word->len, hash_long(word->text, word->len)) = *word;
  }
  return 1;
}

static int make_room_for_long(tally *words, uint32_t len) {
  if (words->long_used > 0 && words->long_letters + len > TALLY_LONG_LETTERS_MAX) return 0;
  return words->long_used < words->long_slots / 8 * 5 || grow_longs(words);
}

static void add_long(tally *words, const uint8_t *text, uint32_t len, uint32_t count, int copy) {
  uint64_t hash = hash_long(text, len);
  if (!wanted(words, hash)) return;
  if (words->long_slots) {
    long_word *known = long_slot(words, text, len, hash);
    if (known->text) {
      known->count += count;
      return;
    }
  }
  if (!make_room_for_long(words, len)) {
    words->full = 1;
    return;
  }
  if (copy) {
    uint8_t *kept = wv_alloc(len);
    wv_copy(kept, text, len);
    text = kept;
  }
  *long_slot(words, text, len, hash) = (long_word){text, len, (uint32_t)hash, count};
  words->long_used++;
  words->long_letters += len;
}

// ---- Texts ---------------------------------------------------------------------------------
static inline v128_t lower_16(const uint8_t *text) {
  return wasm_v128_or(wasm_v128_load(text), wasm_i8x16_splat(0x20));
}

// Returns one bit per byte, which is set for letters.
static inline uint64_t letters_of_16(const uint8_t *text) {
  v128_t from_a = wasm_i8x16_sub(lower_16(text), wasm_i8x16_splat('a'));
  return wasm_i8x16_bitmask(wasm_u8x16_lt(from_a, wasm_i8x16_splat(26)));
}

static inline uint64_t letters_of_64(const uint8_t *text) {
  return letters_of_16(text) | letters_of_16(text + 16) << 16 | letters_of_16(text + 32) << 32 |
         letters_of_16(text + 48) << 48;
}

static __attribute__((noinline)) void count_long(tally *words, uint8_t *text, uint32_t len) {
  for (uint32_t at = 0; at < len; at++) text[at] |= 0x20;
  add_long(words, text, len, 1, 0);
}

// Appends the positions of the set bits. Writing a fixed number of positions, some of which the
// next call overwrites, avoids a mispredicted branch for each block.
static inline uint32_t *put_edges(uint32_t *to, uint32_t at, uint64_t bits) {
  uint32_t *end = to + __builtin_popcountll(bits);
  do {
#pragma clang loop unroll(full)
    for (int i = 0; i < 24; i++) {
      to[i] = at + (uint32_t)(bits ? __builtin_ctzll(bits) : 64);
      bits &= bits - 1;
    }
    to += 24;
  } while (bits);
  return end;
}

// Adds `counts[i]`, or 1 without `counts`, to each word. The first loop has no branch that depends on the
// table, so that the processor can overlap the memory accesses of many words.
static inline __attribute__((always_inline)) void add_shorts(tally *words, const short_word *found,
                                                             const uint32_t *counts, uint32_t used) {
  static uint32_t misses[TALLY_GROUP_WORDS];
  // A local copy stays in registers.
  tally table = *words;
  uint32_t *missed = misses;
#pragma clang loop unroll_count(4)
  for (uint32_t i = 0; i < used; i++) {
    uint32_t entry = table.short_index[slot_of(mix(found[i].low, found[i].high)) & (table.short_slots - 1)];
    entry -= entry != 0;
    uint32_t is_miss = !same(table.shorts[entry], found[i]);
    table.short_counts[entry] += (counts ? counts[i] : 1) & (is_miss - 1);
    *missed = i;
    missed += is_miss;
  }
  for (const uint32_t *i = misses; i < missed; i++) add_short(&table, found[*i], counts ? counts[*i] : 1);
  words->short_used = table.short_used;
}

// Counts the words between pairs of edges.
static __attribute__((noinline)) void count_words(tally *words, uint8_t *text,
                                                  const uint32_t *edges, uint32_t count) {
  static short_word found[TALLY_GROUP_WORDS];
  if (!make_room_for_shorts(words, count)) return;
  uint32_t shorts = 0;
#pragma clang loop unroll_count(4)
  for (; count > 0; count--, edges += 2) {
    uint32_t len = edges[1] - edges[0];
    if (__builtin_expect(len > SHORT_LETTERS, 0)) {
      count_long(words, text + edges[0], len);
      continue;
    }
    wasm_v128_store(found + shorts++, first(lower_16(text + edges[0]), len));
  }
  add_shorts(words, found, 0, shorts);
}

void tally_count(tally *words, uint8_t *text, uint32_t len) {
  // Positions at which words begin and end, in turn.
  static uint32_t edges[CHUNK_BYTES + 64];
  // Ends the last word at the end of the text, whatever bytes follow.
  __builtin_memset(text + len, 0, TEXT_SLACK);
  uint64_t in_word = 0;
  for (uint32_t at = 0; at <= len;) {
    uint32_t *end = edges + in_word;
    for (uint32_t stop = at + CHUNK_BYTES; at < stop && at <= len; at += 64) {
      uint64_t letters = letters_of_64(text + at);
      end = put_edges(end, at, letters ^ (letters << 1 | in_word));
      in_word = letters >> 63;
    }
    count_words(words, text, edges, (uint32_t)(end - edges) / 2);
    if (in_word) edges[0] = end[-1];
  }
}

void tally_add(tally *words, const uint8_t *text, uint32_t len, uint32_t count) {
  tally_add_all(words, &(counted_word){text, len, count}, 1);
}

__attribute__((noinline)) void tally_add_all(tally *words, const counted_word *group, uint32_t used) {
  static short_word found[TALLY_GROUP_WORDS];
  static uint32_t counts[TALLY_GROUP_WORDS];
  uint32_t shorts = 0;
  for (const counted_word *word = group; word < group + used; word++) {
    if (__builtin_expect(word->len > SHORT_LETTERS, 0)) {
      add_long(words, word->text, word->len, word->count, 1);
      continue;
    }
    short_word letters = short_of(first(wasm_v128_load(word->text), word->len));
    found[shorts] = letters;
    counts[shorts] = word->count;
    shorts += (uint32_t)wanted(words, mix(letters.low, letters.high));
  }
  if (make_room_for_shorts(words, shorts)) add_shorts(words, found, counts, shorts);
}
