#!/usr/bin/env bash
# Sends the same random transactions, prefix deletes and session keys to one node of Debian's etcd and to one of ours.
# usage: [PAXOS=COMMAND] [CONFIG=FILE] [SEED=1] run.sh [OPERATIONS=100000]
# Installs etcd if it runs as root. The last line is "N passed, N failed".
# shellcheck source-path=SCRIPTDIR
ids=(a)
. "$(dirname "$0")/../../Benchmarks/cluster.sh"
# shellcheck source=/dev/null
. "$here/peers/etcd.sh"
require python3 python3
command -v etcd >/dev/null || install_etcd || cannot_run "etcd is needed (Debian: etcd-server)."

etcd --data-dir "$work/etcd" --listen-client-urls "$(etcd_client 1)" --advertise-client-urls "$(etcd_client 1)" \
  --listen-peer-urls "$(etcd_peer 1)" >"$work/etcd.log" 2>&1 &
pids["etcd"]=$!
start_all
curl -sf -o /dev/null --retry 60 --retry-delay 1 --retry-all-errors "$(etcd_client 1)/health" || fail "etcd did not become healthy."
python3 "$(dirname "$0")/differential.py" "$(http a)" "$(etcd_client 1)" "$(number "${1:-100000}" OPERATIONS)" "${SEED:-1}"
