# The module is built from samples/QuickStart/apps/word_count, whose manifest describes the keys.
# As in the original experiment, the cascade only splits and counts. result adds up the counts.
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
  result:
    http.get: {call: indirect}   # ?top=20
    kvs:
      wordcount_run: [get]
      wordcount_counts_{}_{}: [get]
      wordcount_total: [get]
    limits: {memory: 256MiB, timeout: 60s}
