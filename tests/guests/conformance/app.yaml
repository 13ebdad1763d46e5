limits: {timeout: 30s}
retry: {attempts: 1}
fns:
  keys: {kvs: {"k_{}": [get, set, delete]}}
  lifetimes: {kvs: {"k_{}": [get, set, delete]}}
  scans: {kvs: {"k_{}": [get, set, delete]}}
  batches: {kvs: {"k_{}": [get, set, delete]}}
  locks: {kvs: {"k_{}": [get, set, delete]}}
  blobs: {kvs: {"k_{}": [get, set, delete]}}
  refused: {kvs: {"k_{}": [get, set, delete]}}
  ignore_write: {kvs: {"k_{}": [get, set, delete]}}
  ignore_read: {kvs: {"k_{}": [get, set, delete]}}
  conflict: {calls: [net/disturb], kvs: {"k_{}": [get, set, delete]}}
  mixed: {kvs: {"k_{}": [get, set, delete]}}
  limits: {rpc: , kvs: {"k_{}": [get, set, delete]}, sends: [echo, net/sink, net/flow, keyed/key]}
  give_up: {commit: atomic, rpc: , kvs: {"k_{}": [get, set, delete]}, sends: [echo, net/sink, net/flow, keyed/key]}
  random: {rpc: , calls: ["*/*"], kvs: {"k_{}": [get, set, delete]}, sends: [echo, net/sink, net/flow, keyed/key]}
  bad_pointer: {rpc: , sends: [echo, net/sink, net/flow, keyed/key]}
  messages: {rpc: , sends: [echo, net/sink, net/flow, keyed/key]}
  jobs: {rpc: , sends: [echo, net/sink, net/flow, keyed/key]}
  workflows: {rpc: , sends: [echo, net/sink, net/flow, keyed/key]}
  nap: {rpc: }
  heads: {rpc: }
  fetch: {rpc: }
  probe: {rpc: }
  calls: {rpc: , calls: [keyed/key, "net/*"]}
  timers: {rpc: }
  ring: {rpc: }
  echo: {rpc: , messages: , http.any: }
  describe: {rpc: , messages: , http.any: }
  sized: {rpc: , messages: , http.any: }
  facts: {secrets: [token, unset]}
  skip: {commit: atomic, messages: , batch: {events: 3, within: 0s}}
  copy:
    commit: atomic
    kvs: {"e_{}": [get], "k_{}": [set]}
    condition: {kv_set: 0}
    value: at_event
    batch: {events: 3, within: 1s}
