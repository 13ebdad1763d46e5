fns:
  map:
    http.post: {call: indirect}
    split: {key: "documents_{}"}
  reduce:
    gather: {from: map, shares: 256, output: "words_{}_{}"}
