#!/bin/sh
# Builds app.wasm. Needs Node.js 20.
set -eu
cd "$(dirname -- "$0")"
../../../../sdk/javascript/build-guest.sh app.wasm shop.js --opt-size --module-root ../../../..
