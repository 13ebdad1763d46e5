#!/bin/sh
# Installs or updates libmsquic from MSQUIC_REPOSITORY, which must be signed by a key whose fingerprint is
# in MSQUIC_KEYS. The repository is not added to the machine, because its .NET packages conflict with those
# of distributions. ../../container/Dockerfile has the same steps.
# shellcheck disable=SC1091,SC2086
set -eu
. /etc/os-release
folder=$(mktemp -d)
cd "$folder"
trap 'rm -rf "$folder"' EXIT
umask 022
chmod 755 .
mkdir lists parts
apt="-o Acquire::Retries=1 -o Acquire::http::Timeout=15 -o Dir::Cache=$PWD -o Dir::State::Lists=$PWD/lists"
apt="$apt -o Dir::Etc::SourceList=$PWD/msquic.list -o Dir::Etc::SourceParts=$PWD/parts"
/usr/lib/apt/apt-helper $apt download-file "$MSQUIC_REPOSITORY/keys/microsoft.asc" "$PWD/old.asc"
/usr/lib/apt/apt-helper $apt download-file "$MSQUIC_REPOSITORY/keys/microsoft-2025.asc" "$PWD/new.asc"
keys="$PWD/old.asc,$PWD/new.asc,$MSQUIC_KEYS"
echo "deb [signed-by=$keys] $MSQUIC_REPOSITORY/$ID/$VERSION_ID/prod $VERSION_CODENAME main" >msquic.list
apt-get $apt update
apt-get $apt download libmsquic
apt-get update
DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends ./libmsquic_*.deb
