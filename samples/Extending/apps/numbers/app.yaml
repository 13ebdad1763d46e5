scheduler: by-size
fns:
  sum:
    http.post: {call: indirect}
  add:
    http.post: {call: indirect}
    kvs:
      total: [get, set]
      additions: [get, set]
  double:
    condition: {kv_set: 0}
    kvs:
      total: [get]
      doubled: [set]
