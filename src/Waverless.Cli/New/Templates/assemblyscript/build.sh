#!/bin/sh
# Builds app.wasm, the file that is deployed. Needs Node.js 20. If the compiler is not in the PATH,
# npx downloads it.
set -eu
cd "$(dirname -- "$0")"
set -- asc assembly/index.ts --outFile app.wasm --optimize
command -v asc >/dev/null || set -- npx --yes --package=assemblyscript@0.28 "$@"
"$@"
