#!/usr/bin/env bash
# Sends the same random history to N of our nodes and to one server of Apache ZooKeeper, and compares all answers.
# usage: compare.sh N [arguments of diff.py]
set -euo pipefail
cd "$(dirname "$0")"
nodes=$1
shift
# No container may be deleted during the run.
export CLEAN=1h CLEAN_MS=3600000 BASE=${BASE:-13180}
# A single server of Apache's has no members to change, so both sides refuse a reconfig.
export RECONFIG=false ENFORCE_QUOTA=true
reference() { BASE=$((BASE + 400)) ./reference.sh "$@"; }
trap './nodes.sh stop; reference stop' EXIT
trap 'exit 143' TERM INT
expected=$(reference start 1)
actual=$(./nodes.sh start "$nodes")
./diff.py "$expected" "$actual" "$@"
