#!/bin/sh
# Rebuilds app.wasm. The file is committed, so running the sample requires no WebAssembly toolchain.
set -eu
cd "$(dirname -- "$0")"
../../../../sdk/c/build-guest.sh app.wasm index.c
