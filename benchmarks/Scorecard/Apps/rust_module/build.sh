#!/bin/sh
# Builds app.wasm with the options of tests/guests/http_component. Needs rustc with wasm32-unknown-unknown.
set -eu
cd "$(dirname -- "$0")"
rustc --edition 2021 --target wasm32-unknown-unknown --crate-type cdylib -O -C panic=abort -C lto \
  -C strip=symbols -C link-arg=-zstack-size=16384 -o app.wasm module.rs
chmod -x app.wasm
