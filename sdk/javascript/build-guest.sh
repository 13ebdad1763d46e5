#!/bin/sh
# Builds a component: build-guest.sh OUT.wasm MAIN.js [OPTION...]
# Needs Node.js 20. If componentize-qjs is not in the PATH, npx downloads it.
set -eu
sdk=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
out=$1
main=$2
shift 2

# An app has its copy of the WIT package in this folder. The repository has the original next to it.
platform=$sdk/waverless.wit
[ -f "$platform" ] || platform=$sdk/../wit/waverless.wit
wit=$(mktemp -d)
trap 'rm -rf "$wit"' EXIT
mkdir "$wit/deps"
cp "$sdk/component.wit" "$wit"
cp "$platform" "$wit/deps"

set -- componentize-qjs --sync --wit "$wit" --js "$main" --output "$out" "$@"
command -v componentize-qjs >/dev/null || set -- npx --yes --package=componentize-qjs@0.5.0 "$@"
"$@" >/dev/null
