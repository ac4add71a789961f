#!/usr/bin/env bash
# Flips bits in the decisions and snapshots of running nodes, during load, backups and replacements of members. Afterwards, every node
# must have every decision in its own store.
# usage: rot.sh [DECISIONS=100000] [SEED=1]
. "$(dirname "$0")/inside.sh"
faults=$(cd "$(dirname "$0")" && pwd)
. "$faults/../../Benchmarks/cluster.sh"

command -v python3 >/dev/null || { skipped "rotting bits" "python3 is missing"; exit 0; }
export PYTHONPATH=$faults/..
python3 -B "$faults/rot.py" "$(number "${1:-100000}" DECISIONS)" "$(number "${2:-1}" SEED)" "$work" "${paxos[@]}"
