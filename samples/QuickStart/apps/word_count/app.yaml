# split_file cuts a text into slices and writes each to a key. Each slice triggers handle_one_slice,
# which counts its words. When all counts exist, add_up stores the total, which result returns.
# Until then, and for another number of words than 20, result adds up the counts itself.
#
# wordcount_run               number of the current run and of its slices, and the remains of the
#                             previous run
# wordcount_slice_{run}-{i}   text of a slice. With the suffix -c, its first word began in the slice
#                             before
# wordcount_slices_{run}      number of slices as text, written when the whole text is split
# wordcount_counts_{run}_{i}  word counts of a slice
# wordcount_total             number of a run, and its result
fns:
  split_file:
    http.get: {call: indirect}   # counts files/random_words.txt
    http.post: {call: indirect}  # counts the body
    kvs:
      wordcount_slice_{}: [set]
      wordcount_run: [get, set]
      wordcount_counts_{}_{}: [delete]
      wordcount_slices_{}: [set, delete]
    limits: {memory: 256MiB, body: 64MiB, timeout: 60s}
  handle_one_slice:
    condition: {kv_set: 0}
    kvs:
      wordcount_slice_{}: [get, delete]
      wordcount_run: [get]
      wordcount_counts_{}_{}: [set, delete]
    limits: {memory: 64MiB, timeout: 60s}
  add_up:
    condition: {kv_all: [0], count_key: 1}
    kvs:
      wordcount_counts_{}_{}: [get]
      wordcount_slices_{}: [get]
      wordcount_run: [get]
      wordcount_total: [set]
    limits: {memory: 256MiB, timeout: 60s, concurrency: 1}
  result:
    http.get: {call: indirect}   # ?top=20
    kvs:
      wordcount_run: [get]
      wordcount_counts_{}_{}: [get]
      wordcount_total: [get]
    limits: {memory: 256MiB, timeout: 60s}
