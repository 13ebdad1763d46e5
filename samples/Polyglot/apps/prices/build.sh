#!/bin/sh
# Builds app.wasm. Needs asc, from the npm package assemblyscript.
set -eu
cd "$(dirname -- "$0")"
asc prices.ts --outFile app.wasm -O3z --runtime stub
