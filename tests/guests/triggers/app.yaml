fns:
  fan_out:
    http.post: {call: indirect}
    kvs:
      job_{}: [set]
  work:
    condition: {kv_set: 0}
    kvs:
      job_{}: [get, delete]
      done_{}: [set]
  doom:
    http.post: {call: indirect}
    kvs:
      doomed_{}: [set]
  fail:
    condition: {kv_set: 0}
    kvs:
      doomed_{}: [get]
  begin_cycle:
    http.post: {call: indirect}
    # The wait for the cascade of 10,000 invocations ends with this timeout.
    limits: {timeout: 110s}
    kvs:
      cycle: [set]
  turn:
    condition: {kv_set: 0}
    kvs:
      cycle: [set]
