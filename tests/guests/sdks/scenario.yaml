# One scenario for each SDK. GuestSdkTests builds it in a new app, and replaces PORT with the port of
# its node. Most functions get a long text as their payload.
config:
  url: http://127.0.0.1:PORT/mirror
  unlisted: http://localhost:PORT/mirror
  empty: ""
secrets: [token]
http_out: ["127.0.0.1:PORT"]
retry: {first: 1ms}
fns:
  save:
    http.post: {call: indirect}
    kvs: {"k/{*}": [set, delete], blob: [set]}
  verify:
    http.post: {call: indirect}
    kvs: {"k/{*}": [get, set], blob: [get], "seen/{*}": [set]}
  dispatch:
    http.post: {call: indirect}
    sends: [receive, job, peer/approve]
  decide:
    http.post: {call: indirect}
    sends: [peer/approve]
  calls:
    http.post: {call: indirect}
  outbound:
    http.post: {call: indirect}
  web:
    http.any:
  receive:
    messages:
    batch: {events: 10, within: 0s}
    kvs: {"seen/{*}": [set]}
  job:
    messages:
  tick:
    messages:
    kvs: {"seen/{*}": [set]}
  changed:
    condition: {kv_set: 0}
    value: at_event
    kvs: {k/at: [get], "seen/{*}": [set]}
  reject:
    rpc:
    http.post: {call: indirect}
  later:
    rpc:
  boom:
    http.post: {call: indirect}
    kvs: {"seen/{*}": [set]}
