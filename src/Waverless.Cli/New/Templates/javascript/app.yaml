# Defines the triggers of the functions and the keys that they can use.
fns:
  hello:
    http.get: {call: indirect}
    http.post: {call: indirect}
    kvs:
      greeting_{}: [get, set]
