#!/usr/bin/env bash
# Makes the data directories in tests/Integration/Paxos.ZooKeeper.Tests/Apache again, with Apache ZooKeeper 3.8.
#   3.8    with the default settings
#   3.5    in the format of 3.5: without digests, and without the list of nodes that the end of a session deletes. It also has compressed
#          snapshots, which servers write since 3.6
# Each has the files of a server that was killed, and in nodes.json the nodes that its clients saw before.
set -euo pipefail
cd "$(dirname "$0")"
data=$PWD/../../Integration/Paxos.ZooKeeper.Tests/Apache
export BASE=${BASE:-12180}
directory=${TMPDIR:-/tmp}/zk-reference-$BASE/1/data/version-2
trap './reference.sh stop' EXIT

restart() { # OPTIONS. A server writes a snapshot when it starts.
  ./reference.sh kill 1
  JDK_JAVA_OPTIONS="$*" ./reference.sh cont 1
}

make() { # NAME OPTIONS
  local name=$1 address
  shift
  address=$(JDK_JAVA_OPTIONS="$*" ./reference.sh start 1)
  ./ensemble.py fill "$address" /dev/null --ops 25
  restart "$@"
  if [[ $name == 3.5 ]]; then
    restart "$@" -Dzookeeper.snapshot.compression.method=gz
    restart "$@" -Dzookeeper.snapshot.compression.method=snappy
  fi
  mkdir -p "$data/$name"
  ./ensemble.py dump "$address" >"$data/$name/nodes.json"
  ./reference.sh kill 1
  cp "$directory"/{snapshot,log}.* "$data/$name"
  # Without the zeros at the end, which a server adds in steps of 64 MiB.
  python3 -c 'import sys
for name in sys.argv[1:]:
    data = open(name, "rb").read().rstrip(b"\0")
    open(name, "wb").write(data)' "$data/$name"/log.*
  ./reference.sh stop
}

rm -rf "$data"
make 3.8
make 3.5 -Dzookeeper.digest.enabled=false -Dzookeeper.closeSessionTxn.enabled=false
