fns:
  run:
    http.post: {call: indirect}
