fns:
  check:
    rpc:
