#!/bin/sh
# Compiles a guest: build-guest.sh OUT.wasm [OPTION...] SOURCE.c...
# Requires clang and wasm-ld 14 or newer (Debian packages: clang and lld). Set CLANG and WASM_LD to
# use specific programs. Default: version 19, which built the guests of this repository, or any
# other.
set -eu
sdk=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
out=$1
shift
find_program() {
  for version in -19 '' -23 -22 -21 -20 -18 -17 -16 -15 -14; do
    command -v "$1$version" && return
  done
  echo "$1 is missing. Install clang and lld, or set $2 to the path of $1." >&2
  return 1
}
CLANG=${CLANG:-$(find_program clang CLANG)}
WASM_LD=${WASM_LD:-$(find_program wasm-ld WASM_LD)}
# If clang finds wasm-opt in the PATH, it runs that on the stripped module, whose bulk memory operations
# wasm-opt then rejects.
CLANG=$(command -v "$CLANG" || echo "$CLANG")
search=$(IFS=:; for folder in $PATH; do [ -x "$folder/wasm-opt" ] || printf '%s:' "$folder"; done)
# Freestanding and without a C library: the module has no start-up code and only a few hundred
# bytes. The stack and the initial memory are small, because each invocation gets its own instance.
# The stack is below the data, so that a stack overflow traps instead of overwriting the data.
PATH=${search%:} "$CLANG" --target=wasm32-wasi -mexec-model=reactor \
  -fuse-ld="$WASM_LD" -nostdlib -ffreestanding -std=c17 -O3 -flto \
  -Wall -Wextra -Werror -fno-ident -msimd128 -mbulk-memory -I "$sdk" \
  -Wl,--no-entry,--strip-all,--gc-sections,--lto-O3,--stack-first,-z,stack-size=8192 \
  -o "$out" "$@" "$sdk/waverless.c"
chmod -x "$out"
