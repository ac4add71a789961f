#!/usr/bin/env bash
# Decides contested names and retires ranges, while nodes are killed and replaced. On every node, each name must have its one value or
# be retired, and none may be undecided again.
# usage: retire.sh [DECISIONS=20000] [SEED=1]
. "$(dirname "$0")/inside.sh"
faults=$(cd "$(dirname "$0")" && pwd)
. "$faults/../../Benchmarks/cluster.sh"

command -v python3 >/dev/null || { skipped "retiring decisions" "python3 is missing"; exit 0; }
export PYTHONPATH=$faults/..
python3 -B "$faults/retire.py" "$(number "${1:-20000}" DECISIONS)" "$(number "${2:-1}" SEED)" "$work" "${paxos[@]}"
