#!/usr/bin/env bash
# Runs shell commands with kubectl against a Kubernetes API server: check-manifests.sh COMMANDS
# Starts the server and its store on this machine, without nodes, and stops them afterwards. Needs etcd,
# kube-apiserver, kubectl and openssl.
set -euo pipefail
folder=$(mktemp -d)
trap 'kill $(jobs -p) 2>/dev/null; wait; rm -rf "$folder"' EXIT

port() { python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])'; }
store="http://127.0.0.1:$(port)"
peer="http://127.0.0.1:$(port)"
server=$(port)

etcd --data-dir "$folder/etcd" --listen-client-urls "$store" --advertise-client-urls "$store" \
  --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" \
  --unsafe-no-fsync >"$folder/etcd.log" 2>&1 &
openssl genrsa -out "$folder/key.pem" 2048 2>/dev/null
echo 'test,admin,admin,system:masters' >"$folder/tokens"
kube-apiserver --etcd-servers "$store" --cert-dir "$folder/certificates" --bind-address 127.0.0.1 \
  --secure-port "$server" --token-auth-file "$folder/tokens" --authorization-mode AlwaysAllow \
  --disable-admission-plugins ServiceAccount --service-account-issuer https://localhost \
  --service-account-key-file "$folder/key.pem" --service-account-signing-key-file "$folder/key.pem" \
  --service-cluster-ip-range 10.0.0.0/24 >"$folder/server.log" 2>&1 &

export KUBECONFIG="$folder/config"
kubectl config set-cluster test --server "https://127.0.0.1:$server" --insecure-skip-tls-verify
kubectl config set-credentials test --token test
kubectl config set-context test --cluster test --user test
kubectl config use-context test
for ((i = 0; i < 240; i++)); do
  kubectl get namespace default >/dev/null 2>&1 && break
  sleep 0.5
done
bash -ec "$1" || { tail "$folder/server.log"; exit 1; }
