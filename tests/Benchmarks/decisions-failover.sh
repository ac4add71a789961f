#!/usr/bin/env bash
# Measures the longest wait of a new decision and of a register write on two nodes, while the third node is killed or paused.
# That node is the log's leader, and both kinds of calls run at once. So they feel the same fault.
# A maximum grows with the length of a measurement, so the windows with and without a fault are equally long.
# usage: [CONFIG=FILE] decisions-failover.sh [ROUNDS=5] [WINDOW_SECONDS=3]
# shellcheck source-path=SCRIPTDIR
. "$(dirname "$0")/probe.sh"
rounds=$(number "${1:-$(sized 5 1)}" ROUNDS)
window_seconds=$(number "${2:-$(sized 3 1)}" WINDOW_SECONDS)

# The fault always hits c. So a and b never restart, and their code stays optimized.
lead_with_c() {
  local deadline=$((SECONDS + 120))
  until [[ $(leader) == c ]]; do
    ((SECONDS < deadline)) || fail "node c did not become the leader: $(cat "$work/transfer.log")"
    "${paxos[@]}" leader transfer c --endpoints "$(endpoints a b)" >"$work/transfer.log" 2>&1 || sleep 0.2
  done
}

warm_up() { # SECONDS
  lead_with_c
  start_probe decide,write a b
  sleep "$(sized "$1" 0)"
  stop_probe
}

window() { # NAME COMMAND...
  [[ $1 == resume ]] || lead_with_c
  start_probe decide,write a b
  "${@:2}"
  sleep "$window_seconds"
  stop_probe
  cat "$work/probe" >>"$work/$1.waits"
}

waits() { awk -v kind="$2" '$1 == kind { print $2 }' "$work/$1.waits"; } # NAME KIND

row() { # NAME TITLE
  local kind middle line="| $2 |"
  for kind in decide write; do
    middle=$(waits "$1" $kind | median)
    line+=" $middle | $(ratio "$middle" "$(waits none $kind | median)") | $(waits "$1" $kind | sort -n | tail -1) |"
    line+=" $(awk -v kind=$kind '$1 == kind { n += $3 } END { print n }' "$work/$1.waits") |"
  done
  echo "$line"
}

start_all
warm_up 10
for ((round = 1; round <= rounds; round++)); do
  warm_up 8 # a node that has just started compiles code, which would lengthen the waits without a fault
  window none true
  window pause kill -STOP "${pids[c]}"
  window resume kill -CONT "${pids[c]}"
  window kill kill_hard c
  start c
  until_ready c
done

echo "The longest wait in ms within $window_seconds s, rounds=$rounds:"
echo
echo "| fault of the leader | decision: median | / no fault | worst | failed calls | write: median | / no fault | worst | failed calls |"
echo "|---|--:|--:|--:|--:|--:|--:|--:|--:|"
row none "none"
row kill "kill -9"
row pause "pause"
row resume "end of the pause"

curl -sSf -o /dev/null --retry 5 -d value "$(http a)/v1/decisions/known"
kill_hard b
kill_hard c
took=$(curl -sSf -o /dev/null -w '%{time_total}' "$(http a)/v1/decisions/known") || fail "node a needs other nodes to read its decision."
echo
echo "A read of a known decision while all other nodes are down: $(ms "$took") ms"
