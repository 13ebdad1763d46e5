# 100 invocations in a row. Each is triggered by the value that the previous one wrote.
fns:
  chain_begin:
    http.get: {call: indirect}
    kvs:
      chain_count: [set]
  chain_loop:
    condition: {kv_set: 0}
    kvs:
      chain_count: [get, set]
  chain_state:
    http.get: {call: indirect}
    kvs:
      chain_count: [get]
