#!/usr/bin/env bash
# Measures how long a snapshot stops the log of a cluster with many registers, while clients write at a rate that the nodes can easily
# handle. The first run takes no snapshots.
# usage: [CONFIG=FILE] snapshot-pause.sh [KEYS=1000000] [WRITES=30000]
# Exits with 1 if a snapshot stopped the log for more than 50 ms.
export CONFIG=${CONFIG:-/dev/null} # so that the nodes read more.conf
. "$(dirname "$0")/cluster.sh"
keys=$(number "${1:-$(sized 1000000 100)}" KEYS)
writes=$(number "${2:-$(sized 30000 500)}" WRITES)
rate=500 # writes per second; at this rate, a slot holds one or two writes
limit_ms=50
needed=$(sized 3 1) # snapshots of each node
cp "$work/more.conf" "$work/given.conf"

measure() { # WHAT SETTINGS
  local id leads result slots quick longest=0
  fewest=1000000000 most=0
  cp "$work/given.conf" "$work/more.conf"
  echo "paxos.log { $2 }" >>"$work/more.conf"
  start_all
  bench --clients 256 --size 32 --keys "$keys" --total "$(max "$keys" "$(operations 100000)")" >/dev/null # also warms up the nodes
  metrics before
  result=$(bench --clients 64 --rate $rate --size 32 --keys "$keys" --total "$writes")
  metrics after
  leads=$(leader)
  slots=$(grown "$leads" paxos_log_stage_duration_seconds_count 'paxos_stage="apply"')
  quick=$(grown "$leads" paxos_log_stage_duration_seconds_bucket 'paxos_stage="apply".*le="0.05"')
  printf '%s, %s registers: %s; over %d ms: %.0f of %.0f slots\n' \
    "$1" "$keys" "$result" $limit_ms "$(awk "BEGIN { print $slots - $quick }")" "$slots"
  for id in "${ids[@]}"; do
    printf '  node %s%s: %.0f snapshots, held the log for %s ms at most; collector %s ms, %.0f whole collections\n' \
      "$id" "$([[ $id != "$leads" ]] || echo ' (leader)')" "$(grown "$id" paxos_snapshot_writes_total)" \
      "$(ms "$(metric after "$id" paxos_snapshot_longest_hold_seconds)")" "$(ms "$(grown "$id" dotnet_gc_pause_time_seconds_total)")" \
      "$(grown "$id" dotnet_gc_collections_total 'gen2')"
    longest=$(max "$longest" "$(metric after "$id" paxos_snapshot_longest_hold_seconds)")
    fewest=$(printf '%.0f\n' "$fewest" "$(grown "$id" paxos_snapshot_writes_total)" | sort -n | head -1)
    most=$(max "$most" "$(grown "$id" paxos_snapshot_writes_total)")
    kill_hard "$id"
    rm -rf "${work:?}/$id"
  done
  held=$(ms "$longest")
}

measure "no snapshots" "snapshot-every-slots = 1000000000, snapshot-soonest-slots = 1000000000, snapshot-every-bytes = 2000000000"
awk -v most="$most" 'BEGIN { exit most > 0 }' || fail "the nodes took snapshots although snapshots were disabled."
measure "snapshots" "snapshot-every-slots = $(sized 320 4)" # with a state of this size, the nodes wait for eight times as many slots
((fewest >= needed)) || fail "a node took only $fewest snapshots, but $needed are needed. Increase WRITES."
is_quick || awk -v held="$held" -v limit=$limit_ms 'BEGIN { exit held > limit }' || fail "a snapshot stopped the log for $held ms."
