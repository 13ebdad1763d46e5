#!/bin/sh
# Builds app.wasm, the file that is deployed. Needs Go 1.24 or newer.
set -eu
cd "$(dirname -- "$0")"
GOOS=wasip1 GOARCH=wasm go build -buildmode=c-shared -buildvcs=false -trimpath -ldflags=-s -o app.wasm
chmod -x app.wasm
