fns:
  web:
    http.any: {}
