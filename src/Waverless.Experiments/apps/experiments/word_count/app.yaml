# split_file cuts a text into slices and writes each to a key. Each slice triggers handle_one_slice,
# which counts its words. result adds up the counts of the current run.
#
# wordcount_run             number of the current run and of its slices, and the remains of the
# previous run
# wordcount_slice_{run}-{i} text of a slice. With the suffix -c, its first word began in the slice
# before
# wordcount_{run}-{i}       word counts of a slice
fns:
  split_file:
    http.get: {call: indirect}   # counts files/random_words.txt
    http.post: {call: indirect}  # counts the body
    kvs:
      wordcount_slice_{}: [set]
      wordcount_run: [get, set]
      wordcount_{}: [delete]
    limits: {memory: 256MiB, body: 64MiB, timeout: 60s}
  handle_one_slice:
    condition: {kv_set: 0}
    kvs:
      wordcount_slice_{}: [get, delete]
      wordcount_run: [get]
      wordcount_{}: [set, delete]
    limits: {memory: 64MiB, timeout: 60s}
  result:
    http.get: {call: indirect}   # ?top=20
    kvs:
      wordcount_run: [get]
      wordcount_{}: [get]
    limits: {memory: 256MiB, timeout: 60s}
