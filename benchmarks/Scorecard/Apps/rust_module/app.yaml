fns:
  web:
    http.any: {}
  read:
    kvs:
      value_{}: [get]
  caller:
  callee:
    rpc:
