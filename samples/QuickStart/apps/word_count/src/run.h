// The keys of word_count, and the record of the current run.
#ifndef RUN_H
#define RUN_H

#include "waverless.h"

// Size of a slice, which is one value. The counts of a slice take at most 1.5 times its size: a
// word
// of n letters and its separator become at most n + 2 bytes, except for the 26 words of one letter
// and for words above 127 letters, which gain less. The counts therefore fit into a value (1 MiB).
#define SLICE_BYTES (512u * 1024)

#define KEY_MAX 64

typedef struct {
  uint32_t run;           // 0: there was no run yet
  uint32_t slices;        // number of slices written so far
  uint32_t complete;      // 1: all slices are written
  uint32_t old_run;       // run whose counts must be deleted, or 0
  uint32_t old_slices;
} run_record;

#define RUN_KEY WV_KEY("wordcount_run")

// The parts of a slice's key.
typedef struct {
  uint32_t run;
  uint32_t index;
  uint32_t continues;     // 1: the first letters belong to the last word of the previous slice
} slice_name;

wv_key slice_key(char text[KEY_MAX], slice_name name);
wv_key counts_key(char text[KEY_MAX], uint32_t run, uint32_t index);
wv_key slices_key(char text[KEY_MAX], uint32_t run);
// Fails the invocation if the key was not created by slice_key.
slice_name read_slice_key(const char *key, uint32_t len);

// Returns the record of the current run, with all fields 0 if there was no run yet.
run_record read_run(void);
// Reads the record from operation `op` of a batch, which is a GET of RUN_KEY.
run_record take_run(int32_t batch_id, int32_t op, int32_t len);

#endif
