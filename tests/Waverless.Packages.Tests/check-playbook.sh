#!/usr/bin/env bash
# Runs the playbooks of deploy/ansible against four machines: check-playbook.sh FOLDER ARCHIVE UPDATE
# The machines run systemd and sshd in namespaces of their own, with a network that nothing else can
# reach. Prints how many requests failed during the update. Needs root, ansible-playbook, debootstrap
# and PostgreSQL. WAVERLESS_MACHINE can name a folder with an installed Debian, to save time.
set -euo pipefail
# Nothing reads input, and Ansible does not start with the non-blocking input of a test runner.
exec </dev/null
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
playbooks="$here/../../deploy/ansible"
folder=$1 archive=$2 update=$3
network="wv$$"
key=0123456789abcdef0123456789abcdef
inside=(ip netns exec "$network")
postgres=$(find /usr/lib/postgresql/*/bin -maxdepth 0 | tail -n 1)

stop() {
  # shellcheck disable=SC2046
  kill $(jobs -p) 2>/dev/null || true
  wait
  cd /
  runuser -u nobody -- "$postgres/pg_ctl" -D "$folder/database/data" -m immediate stop >/dev/null || true
  ip netns delete "$network"
}
trap stop EXIT

base=${WAVERLESS_MACHINE:-$folder/machine}
if [ ! -d "$base" ]; then
  debootstrap --variant=minbase \
    --include=ca-certificates,dbus,haproxy,iproute2,libicu72,libssl3,openssh-server,python3,python3-apt,socat,systemd,systemd-sysv \
    bookworm "$base"
fi
ssh-keygen -q -t ed25519 -N '' -f "$folder/key"
mkdir -p -m 700 "$base/root/.ssh"
cp "$folder/key.pub" "$base/root/.ssh/authorized_keys"
: >"$base/etc/machine-id"

ip netns add "$network"
ip -n "$network" link set lo up
ip -n "$network" link add lan type bridge
ip -n "$network" address add 10.99.0.254/24 dev lan
ip -n "$network" link set lan up
for number in 1 2 3 4; do
  "$here/machine.sh" "$base" "$folder/machine-$number" "$network" "10.99.0.$number" >"$folder/$number.log" 2>&1 &
done

mkdir "$folder/database"
chmod 711 "$folder"
chown nobody "$folder/database"
"${inside[@]}" runuser -u nobody -- sh -euc "
  cd /
  $postgres/initdb -D $folder/database/data -U postgres -A trust --no-sync
  echo 'host all all 10.99.0.0/24 trust' >>$folder/database/data/pg_hba.conf
  $postgres/pg_ctl -D $folder/database/data -w -l $folder/database/log \
    -o '-k $folder/database -c listen_addresses=10.99.0.254 -c fsync=off -c max_connections=200' start
" >/dev/null

cat >"$folder/inventory.yml" <<END
all:
  vars:
    app: shop
    archive: $archive
    port: 8080
    msquic_repository: ""
    ansible_user: root
    ansible_ssh_private_key_file: $folder/key
    ansible_ssh_common_args: -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null
    settings:
      Waverless__Postgres__ConnectionString: Host=10.99.0.254;Username=postgres;Database=postgres
      Waverless__Http__ApiKeys__first.key: $key
  children:
    nodes: {hosts: {10.99.0.1: , 10.99.0.2: , 10.99.0.3: }}
    balancers: {hosts: {10.99.0.4: }}
END
play() { "${inside[@]}" ansible-playbook -i "$folder/inventory.yml" "$@"; }

for number in 1 2 3 4; do
  until "${inside[@]}" ssh-keyscan -T 1 "10.99.0.$number" 2>/dev/null | grep -q ssh; do sleep 0.5; done
done
play "$playbooks/deploy.yml"
"${inside[@]}" ssh -i "$folder/key" -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null root@10.99.0.1 \
  systemd-analyze verify /etc/systemd/system/shop.service
# The key's variable has a name that systemd would drop.
"${inside[@]}" curl --silent --fail --output /dev/null --header "Authorization: Bearer $key" http://10.99.0.4/metrics

"${inside[@]}" python3 "$here/requests.py" http://10.99.0.4/seats/reserve "$folder/updated" &
requests=$!
play -e "archive=$update" "$playbooks/deploy.yml"
touch "$folder/updated"
wait "$requests"

play "$playbooks/remove.yml" --limit 10.99.0.3
"${inside[@]}" curl --silent --fail --data '' 'http://10.99.0.4/seats/reserve?seat=C3'
