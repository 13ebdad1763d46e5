#!/bin/sh
# Rebuilds app.wasm. The file is committed, so running the sample requires no WebAssembly toolchain.
set -eu
cd "$(dirname -- "$0")"
# The initial memory suffices for a slice of ordinary text, because each growth is a system call.
../../../../sdk/c/build-guest.sh app.wasm -Wl,--initial-memory=1310720 src/*.c
cp app.wasm ../../../../src/Waverless.Experiments/apps/experiments/word_count/
