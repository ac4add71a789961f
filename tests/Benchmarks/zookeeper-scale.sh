#!/usr/bin/env bash
# Measures three nodes that serve ZooKeeper's clients, with many znodes and idle sessions: memory, the cost of the sessions, how long
# snapshots stop the log, and a restart.
# usage: [CONFIG=FILE] zookeeper-scale.sh [ZNODES=1000000] [SESSIONS=10000]
# Exits with 1 if a snapshot stopped the log for more than 50 ms, or if a session was lost.
export CONFIG=${CONFIG:-/dev/null}
. "$(dirname "$0")/cluster.sh"
znodes=$(number "${1:-$(sized 1000000 100)}" ZNODES)
sessions=$(number "${2:-$(sized 10000 100)}" SESSIONS)
limit_ms=50
idle_seconds=$(sized 20 1)
write_seconds=$(sized 60 2)
require /usr/bin/python3 python3
((sessions + 100 <= $(ulimit -n))) || fail "$sessions sessions need a higher limit of open files (ulimit -n)."

cat >>"$work/more.conf" <<CONF
paxos.zookeeper.max-connections-per-address = 0
# With a state of this size, the nodes wait for eight times as many slots.
paxos.log.snapshot-every-slots = $(sized 320 1)
CONF

client_port() { echo "127.0.0.1:$((http_port[$1] + 200))"; } # ID
run_at() { exec "${@:2}" --zookeeper "$(client_port "$1")"; }
all=$(for id in "${ids[@]}"; do client_port "$id"; done | paste -sd,)
clients=(/usr/bin/python3 -B "$here/zookeeper_scale.py") # COMMAND SERVERS [NUMBER]
memory() { # WHEN
  local id
  for id in "${ids[@]}"; do printf '%s: node %s has %s MiB\n' "$1" "$id" "$(rss_mib "$id")"; done
}

start_all
"${clients[@]}" await "$all"
memory 'empty'
"${clients[@]}" fill "$all" "$znodes"
memory "$znodes znodes"

READY=$work/ready "${clients[@]}" sessions "$all" "$sessions" &
pids[sessions]=$!
until [[ -e $work/ready ]]; do
  kill -0 "${pids[sessions]}" 2>/dev/null || fail "the sessions could not be opened."
  sleep 0.1
done
memory "$sessions sessions"

slots='paxos_group="zookeeper"'
metrics before
began=$(now_ms)
sleep $idle_seconds
metrics after
idle_slots=$(grown a paxos_log_applied_slot "$slots")
printf 'idle sessions: %.1f slots/s\n' "$(awk -v n="$idle_slots" -v ms=$(($(now_ms) - began)) 'BEGIN { print n * 1000 / ms }')"

metrics before
"${clients[@]}" write "$all" $write_seconds
metrics after
longest=0
for id in "${ids[@]}"; do
  taken=$(grown "$id" paxos_snapshot_writes_total "$slots")
  hold=$(metric after "$id" paxos_snapshot_longest_hold_seconds "$slots")
  collector=$(grown "$id" dotnet_gc_pause_time_seconds_total)
  printf 'node %s: %.0f snapshots, held the log for %s ms at most; collector %s ms, %.0f whole collections\n' \
    "$id" "$taken" "$(ms "$hold")" "$(ms "$collector")" "$(grown "$id" dotnet_gc_collections_total gen2)"
  awk -v taken="$taken" 'BEGIN { exit taken < 1 }' || fail "node $id took no snapshot. Increase write_seconds."
  longest=$(max "$longest" "$hold")
done
memory 'after the writes'

kill "${pids[sessions]}"
wait "${pids[sessions]}" && lost=0 || lost=1
unset 'pids[sessions]'

victim=$(others "$(leader)" | sed -n 1p)
kill_hard "$victim"
began=$(now_ms)
start "$victim"
"${clients[@]}" await "$(client_port "$victim")"
printf 'restart of node %s: %s s until it served a client, %s MiB\n' \
  "$victim" "$(seconds $(($(now_ms) - began)))" "$(rss_mib "$victim")"
((lost == 0)) || { grep -H 'ZooKeeper\|silent' "$work"/?.log >&2 || true; fail "sessions lost their connection."; }
held=$(ms "$longest")
is_quick || awk -v held="$held" -v limit=$limit_ms 'BEGIN { exit held > limit }' || fail "a snapshot stopped the log for $held ms."
