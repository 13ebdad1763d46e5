# A function that only returns a text. Useful to measure the overhead of an invocation.
fns:
  fn2:
    http.post: {call: indirect}
