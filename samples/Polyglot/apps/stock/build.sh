#!/bin/sh
# Builds app.wasm. Needs cargo with the target wasm32-unknown-unknown.
set -eu
cd "$(dirname -- "$0")"
root=$(cd ../../../.. && pwd)
# Keeps the paths of this machine out of panic messages.
RUSTFLAGS="--remap-path-prefix=$root/=" \
  cargo build --release --target wasm32-unknown-unknown --target-dir "$root/artifacts/cargo"
cat "$root/artifacts/cargo/wasm32-unknown-unknown/release/stock.wasm" >app.wasm
