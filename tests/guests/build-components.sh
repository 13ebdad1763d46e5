#!/bin/sh
# Rebuilds the test components. Needs clang, lld, rustc with wasm32-unknown-unknown, and jco 1.42.
set -eu
cd "$(dirname -- "$0")"
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
mkdir "$work/wit"
builtin="$(dirname "$(realpath "$(command -v jco)")")/../lib/wit/builtin"
cp -r "$builtin/0.2.12" "$work/wit/deps"

component() {
  cp "$1/world.wit" "$work/wit"
  jco embed "$work/core.wasm" --wit "$work/wit" -o "$work/embedded.wasm"
  jco new "$work/embedded.wasm" -o "$1/app.wasm"
}

rust() {
  rustc --edition 2021 --target wasm32-unknown-unknown --crate-type cdylib -O -C panic=abort -C lto \
    -C strip=symbols -C link-arg=-zstack-size=16384 -o "$work/core.wasm" "$1/$1.rs"
  component "$1"
}

rust http_component

for guest in http_candidate wasi_interfaces; do
  "${CLANG:-clang-19}" --target=wasm32 -nostdlib -ffreestanding -Oz -Wall -Wextra -Werror -Wno-unused-value \
    -fno-ident -Wl,--no-entry,--strip-all -o "$work/core.wasm" "$guest/$guest.c"
  component "$guest"
done
cp "$work/embedded.wasm" wasi_unwrapped/app.wasm

"${CLANG:-clang-19}" --target=wasm32 -nostdlib -ffreestanding -Oz -mbulk-memory -Wall -Werror \
  -fno-ident -Wl,--no-entry,--strip-all -o spin_module/app.wasm spin_module/spin_module.c

cp ../../sdk/wit/waverless.wit "$work/wit/deps"
"${CLANG:-clang-19}" --target=wasm32 -nostdlib -ffreestanding -Oz -mbulk-memory -Wall -Werror -Wno-unused-value \
  -fno-ident -Wl,--no-entry,--strip-all -o "$work/core.wasm" platform_component/platform_component.c
component platform_component

cp ../../sdk/wit/async/waverless-async.wit "$work/wit/deps"
rust platform_blocking
rust platform_async

rm -r "$work/wit/deps"
cp -r "$builtin/0.3.0" "$work/wit/deps"
cp ../../sdk/wit/waverless.wit ../../sdk/wit/async/waverless-async.wit "$work/wit/deps"
rust http_async_component
"${CLANG:-clang-19}" --target=wasm32 -nostdlib -ffreestanding -Oz -Wall -Wextra -Werror -fno-ident \
  -Wl,--no-entry,--strip-all -o "$work/core.wasm" http_async_checks/http_async_checks.c
component http_async_checks

"${CLANG:-clang-19}" --target=wasm32 -nostdlib -ffreestanding -Oz -Wall -Wextra -Werror -Wno-unused-value \
  -fno-ident -Wl,--no-entry,--strip-all -o "$work/core.wasm" wasi_async/wasi_async.c
component wasi_async
