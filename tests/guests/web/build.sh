#!/bin/sh
# Rebuilds the committed modules. Needs clang, lld and wasi-libc.
set -eu
cd "$(dirname -- "$0")"
build() {
  "${CLANG:-clang}" --target=wasm32-wasi -Os -Wall -Wextra -Werror -fno-ident -Wl,--strip-all "$@" web.c
}
build -o command.wasm
build -o imports.wasm -DIMPORTS
chmod -x ./*.wasm
