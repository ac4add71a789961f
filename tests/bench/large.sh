#!/usr/bin/env bash
# Compares our cluster with etcd when four clients write large values, on a quiet machine and beside busy loops.
# usage: [CONFIG=FILE] [SECONDS_EACH=8] [SYSTEMS="ours etcd"] [LOADS="0 8"] large.sh [ROUNDS=5] [SIZE=65536 262144 1048576]...
#   SECONDS_EACH: the duration of each measurement; LOADS: the numbers of busy loops; SIZE: bytes per value
# Both clusters run all the time and are measured in turns, because the speed of a shared machine changes from minute to minute.
. "$(dirname "$0")/cluster.sh"
. "$here/peers/etcd.sh"
rounds=$(number "${1:-5}" ROUNDS)
shift || true
(($# > 0)) || set -- 65536 262144 1048576
seconds_each=$(number "${SECONDS_EACH:-8}" SECONDS_EACH)
read -ra systems <<<"${SYSTEMS:-ours etcd}"
read -ra loads <<<"${LOADS:-0 8}"
export ETCD_QUOTA_BACKEND_BYTES=8589934592 # etcd's default limit is too small for this many large values
note() { echo "$1" >&2; }
have_etcd || fail "etcd and its Go client are needed."
build_go steady

start_ours() { start_all; }
endpoints_of_ours() { endpoints a b c; }
endpoints_of_etcd() { echo "$(etcd_client 1),$(etcd_client 2),$(etcd_client 3)"; }
elections_ours() { max "$(status a round)" "$(status b round)" "$(status c round)"; }
elections_etcd() {
  local i
  max $(for i in 1 2 3; do
    curl -sf --max-time 10 "$(etcd_client $i)/metrics" | awk '/^etcd_server_leader_changes_seen_total/ { print $2 }'
  done)
}

write_for() { # SYSTEM SIZE SECONDS
  "$work/steady" -system "$1" -endpoints "$("endpoints_of_$1")" -size "$2" -seconds "$3"
}

# etcd keeps its last 100,000 entries in memory. Without a new cluster for each size, the machine would run out of memory.
renew_etcd() {
  local i
  for i in 1 2 3; do kill_hard "etcd-$i"; done
  rm -r "$work"/etcd-[123]
  start_etcd
}

check_alive() {
  local name
  for name in "${!pids[@]}"; do
    kill -0 "${pids[$name]}" 2>/dev/null || fail "$name has ended, so the last figures are not valid. If memory is short, use fewer rounds."
  done
}

for system in "${systems[@]}"; do "start_$system"; done
for size in "$@"; do
  [[ $size == "$1" || -z ${pids[etcd-1]:-} ]] || renew_etcd
  for system in "${systems[@]}"; do write_for "$system" "$size" 10 >/dev/null; done # warm-up: .NET optimizes the nodes' code
  for load in "${loads[@]}"; do
    for ((i = 0; i < load; i++)); do
      (while :; do :; done) &
      pids[busy-$i]=$!
    done
    for ((round = 1; round <= rounds; round++)); do
      for system in "${systems[@]}"; do
        before=$("elections_$system")
        result=$(write_for "$system" "$size" "$seconds_each")
        echo "$system $size $load $result $(($("elections_$system") - before))"
        check_alive
      done
    done
    for ((i = 0; i < load; i++)); do kill_hard "busy-$i"; done
  done
done
