#!/usr/bin/env bash
# Runs the steps that install libmsquic, from the Dockerfile and from the playbook, against a repository in
# a temporary folder. apt verifies and downloads the package. The installation itself is only recorded.
set -euo pipefail
deploy=$(cd "$(dirname "${BASH_SOURCE[0]}")/../../deploy" && pwd)
folder=$(mktemp -d)
export GNUPGHOME=$folder/gpg
trap 'gpgconf --kill gpg-agent; rm -rf "$folder"' EXIT
chmod 755 "$folder"
cd "$folder"
# shellcheck disable=SC1091
. /etc/os-release
root=$folder/repository/$ID/$VERSION_ID/prod
architecture=$(dpkg --print-architecture)
index=main/binary-$architecture/Packages
mkdir -m 700 gpg
mkdir -p bin package/DEBIAN repository/keys "$(dirname "$root/dists/$VERSION_CODENAME/$index")"

for key in microsoft microsoft-2025; do
  gpg --quiet --batch --passphrase '' --quick-generate-key "$key@example.com" ed25519 sign never
  gpg --armor --export "$key@example.com" >"repository/keys/$key.asc"
done
fingerprint() { gpg --with-colons --list-keys "$1@example.com" | awk -F: '$1 == "fpr" { print $10 }'; }
checksum() { sha256sum "$1" | cut -d ' ' -f 1; }
signer=$(fingerprint microsoft-2025)
other=$(fingerprint microsoft)

printf '%s\n' 'Package: libmsquic' 'Version: 99' "Architecture: $architecture" 'Maintainer: test' \
  'Description: test' >package/DEBIAN/control
dpkg-deb --build package "$root/test.deb"
cd "$root/dists/$VERSION_CODENAME"
cat "$folder/package/DEBIAN/control" - >"$index" <<END
Filename: test.deb
Size: $(wc -c <"$root/test.deb")
SHA256: $(checksum "$root/test.deb")
END
gpg --local-user "$signer" --clearsign >InRelease <<END
Codename: $VERSION_CODENAME
Date: $(date -Ru)
SHA256:
 $(checksum "$index") $(wc -c <"$index") $index
END
cd "$folder"

cat >bin/apt-get <<END
#!/bin/sh
case \$1 in
  update) ;;
  install) echo "installed \$*" ;;
  *) exec $(command -v apt-get) "\$@" ;;
esac
END
chmod +x bin/apt-get
# Omits the last line of the step, which deletes the machine's package lists.
sed -n '/^RUN (/,/WARNING/p' "$deploy/container/Dockerfile" | sed 's/^RUN //' >image.sh
echo "sh '$deploy/ansible/files/install-msquic.sh' || echo WARNING" >playbook.sh

# expect LAST_LINE REPOSITORY KEYS
expect() {
  for steps in image.sh playbook.sh; do
    PATH=$folder/bin:$PATH MSQUIC_REPOSITORY=copy:$folder/$2 MSQUIC_KEYS=$3 sh $steps 2>&1 | tee output
    tail -n 1 output | grep -q "^$1"
  done
}
expect 'installed .*libmsquic_99' repository "$other,$signer"
expect WARNING repository "$other"
expect WARNING absent "$signer"
echo changed >>"$root/test.deb"
expect WARNING repository "$signer"
