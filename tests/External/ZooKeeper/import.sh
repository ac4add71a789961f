#!/usr/bin/env bash
# Fills an ensemble of Apache ZooKeeper, kills it, imports its data directory into three of our nodes, and compares every node.
# usage: import.sh [arguments of ensemble.py fill]
set -euo pipefail
cd "$(dirname "$0")"
export BASE=${BASE:-13180} CLEAN=1h CLEAN_MS=3600000
paxos=${PAXOS:-../../../src/Paxos.Node/bin/Debug/net11.0/paxos}
out=$(mktemp -d)
data=${TMPDIR:-/tmp}/zk-reference-$((BASE + 400))/1/data
http=http://127.0.0.1:$((BASE + 201)),http://127.0.0.1:$((BASE + 202)),http://127.0.0.1:$((BASE + 203))
reference() { BASE=$((BASE + 400)) ./reference.sh "$@"; }
trap './nodes.sh stop; reference stop; rm -rf "$out"' EXIT
trap 'exit 143' TERM INT

expect() { # EXIT-CODE TEXT: what the import must answer
  local code=0
  "$paxos" zookeeper import "$data" --endpoints "$http" >"$out/import" 2>&1 || code=$?
  cat "$out/import"
  [[ $code == "$1" ]] && grep -q "$2" "$out/import" || { echo "expected exit code $1 and '$2', but the exit code is $code"; exit 1; }
}

nodes=$(./nodes.sh start 3)
# Many snapshots, which the servers write while requests go on.
apache=$(JDK_JAVA_OPTIONS=-Dzookeeper.snapCount=200 reference start 3)
./ensemble.py fill "$apache" "$out/session" --more 3000 "$@"
./ensemble.py dump "$apache" >"$out/before"
expect 1 'A server is using'
for i in 1 2 3; do reference kill "$i"; done
# The last snapshot alone would hide a mistake in what comes from the log.
ls -v "$data"/version-2/snapshot.* | tail -n 2 | xargs rm
expect 0 'Done'
expect 1 'already has nodes'
for address in ${nodes//,/ }; do
  ./ensemble.py dump "$address" >"$out/after"
  ./ensemble.py compare "$out/before" "$out/after"
done
./ensemble.py return "$nodes" "$out/session"
echo "The nodes are the same, and the old session has expired"
