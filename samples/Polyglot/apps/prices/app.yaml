fns:
  quote:
    rpc:
    config: {bulk_copies: "3", bulk_percent: "10"}
    kvs:
      "@stock/price_{}": [get]
