#!/bin/sh
# Rebuilds app.wasm, which calls every function of the import module.
set -eu
cd "$(dirname -- "$0")"
"${CLANG:-clang-19}" --target=wasm32 -nostdlib -ffreestanding -Oz -mbulk-memory -Wall -Wextra -Werror \
  -fno-ident -I ../../../sdk/c -Wl,--no-entry,--strip-all -o app.wasm data.c work.c random.c
chmod -x app.wasm
