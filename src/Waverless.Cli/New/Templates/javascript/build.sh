#!/bin/sh
# Builds app.wasm, the component that is deployed. Needs Node.js 20.
set -eu
cd "$(dirname -- "$0")"
sh waverless/build-guest.sh app.wasm main.js
