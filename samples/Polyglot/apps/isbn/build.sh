#!/bin/sh
# Builds app.wasm. Needs clang and lld.
set -eu
cd "$(dirname -- "$0")"
../../../../sdk/c/build-guest.sh app.wasm -Oz isbn.c
