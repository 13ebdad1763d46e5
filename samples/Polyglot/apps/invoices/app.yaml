snapshot: true
shares:
  shop: {"invoice_{}": [get]}
fns:
  issue:
    messages:
    sends: [shop/update]
    kvs:
      last_number: [get, set]
      invoice_{}: [set]
