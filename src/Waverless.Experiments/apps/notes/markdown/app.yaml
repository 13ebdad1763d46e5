fns:
  render:
    rpc:                         # content and lists call it for each note that they show
    http.post: {call: indirect}  # the page calls it for the preview
    limits: {timeout: 2s, memory: 32MiB, body: 1MiB}
