#!/bin/sh
# Builds app.wasm. Needs Node.js 20. If componentize-qjs is not in the PATH, npx downloads it.
set -eu
cd "$(dirname -- "$0")"
wit=$(mktemp -d)
trap 'rm -rf "$wit"' EXIT
mkdir "$wit/deps"
cp ../../../../sdk/wit/async/waverless-async.wit "$wit"
cp ../../../../sdk/wit/waverless.wit "$wit/deps"

set -- componentize-qjs --opt-size --wit "$wit" --world app --js trips.js --output app.wasm
command -v componentize-qjs >/dev/null || set -- npx --yes --package=componentize-qjs@0.5.0 "$@"
"$@" >/dev/null
