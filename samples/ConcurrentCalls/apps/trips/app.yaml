fns:
  quote:
    http.post: {call: indirect}
    calls: [prices/flight, prices/hotel, prices/car]
