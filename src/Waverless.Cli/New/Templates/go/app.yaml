# Defines the triggers of the functions and the keys that they can use.
# With 'snapshot', the Go runtime and init() run once at deployment instead of in each call.
snapshot: true
fns:
  hello:
    http.get: {call: indirect}
    http.post: {call: indirect}
    kvs:
      greeting_{}: [get, set]
