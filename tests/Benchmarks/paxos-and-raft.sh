#!/usr/bin/env bash
# Measures Multi-Paxos and Raft in turns, with the scripts that measure one cluster.
# usage: [CONFIG=FILE] [ROUNDS=2] [SYSTEMS="ours ours-raft etcd"] paxos-and-raft.sh [PART...]    ROUNDS and SYSTEMS: of the part speed
#   cost      messages, bytes and disk syncs of a write
#   speed     throughput and latency, beside etcd if it can be installed
#   failover  the time from the death of the leader to the next write
#   faults    the longest time without a write while the leader of three nodes is killed, paused or cut off
#   partial   the same for partial partitions of five nodes
# Each part takes two to three minutes. Default: all parts.
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
. "$here/common.sh"
root=$(cd "$here/../.." && pwd)
PAXOS=${PAXOS:-$("$root/tests/Benchmarks/publish.sh")}
export PAXOS
raft_config=$(mktemp)
trap 'rm -f "$raft_config"' EXIT
cat "$root/tests/External/Faults/raft.conf" "${CONFIG:-/dev/null}" >"$raft_config"

in_turns() { # COMMAND...
  local protocol config
  for protocol in paxos raft; do
    config=${CONFIG:-}
    [[ $protocol == paxos ]] || config=$raft_config
    printf '\n== %s: %s\n' "$protocol" "$(basename "$1") ${*:2}"
    CONFIG=$config "$@"
  done
}

cost() {
  in_turns "$here/messages.sh"
  in_turns "$here/syncs.sh"
}
speed() { SYSTEMS=${SYSTEMS:-ours ours-raft etcd} ROUNDS=${ROUNDS:-$(sized 2 1)} "$here/compare"; }
failover() { in_turns "$here/failover.sh" "$(sized 15 1)"; }
availability() { # FAULT...
  ! is_quick || set -- "$1"
  in_turns "$root/tests/External/Faults/availability.sh" "$@"
}
faults() { availability leader_killed leader_paused leader_cut_off deaf_leader; }
partial() { NODES="a b c d e" availability quorum_loss constrained constrained_behind chained; }

(($# > 0)) || set -- cost speed failover faults partial
for part in "$@"; do
  [[ $part =~ ^(cost|speed|failover|faults|partial)$ ]] || { echo "paxos-and-raft.sh: there is no part '$part'." >&2; exit 1; }
done
echo "$(date -u '+%F %R') UTC, $(nproc) cores, load $(cut -d' ' -f1-3 /proc/loadavg)"
for part in "$@"; do "$part"; done
