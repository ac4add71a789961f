#!/usr/bin/env bash
# Compares our cluster with etcd when four clients write large values, on a quiet machine and beside busy loops.
# usage: [CONFIG=FILE] [SECONDS_EACH=8] [SYSTEMS="ours etcd"] [LOADS="0 8"] large.sh [ROUNDS=3] [SIZE=65536 262144 1048576]...
#   SECONDS_EACH: the duration of each measurement; LOADS: the numbers of busy loops; SIZE: bytes per value
# Both clusters run all the time and are measured in turns, because the speed of a shared machine changes from minute to minute.
# Each line has: system, size, busy loops, writes, failed writes, longest pause in ms, median latency in ms, changes of the leader.
. "$(dirname "$0")/cluster.sh"
. "$here/peers/etcd.sh"
rounds=$(number "${1:-$(sized 3 1)}" ROUNDS)
shift || true
(($# > 0)) || ! is_quick || set -- 4096 65536
(($# > 0)) || set -- 65536 262144 1048576
seconds_each=$(number "${SECONDS_EACH:-$(sized 8 1)}" SECONDS_EACH)
read -ra systems <<<"${SYSTEMS:-ours etcd}"
read -ra loads <<<"${LOADS:-$(sized "0 8" 1)}"
export ETCD_QUOTA_BACKEND_BYTES=8589934592 # etcd's default limit is too small for this many large values
note() { echo "$1" >&2; }
have_etcd || cannot_run "etcd and its Go client are needed."
build_go steady

start_ours() { start_all; }
url_ours() { http "${ids[$1]}"; } # INDEX: 0 to 2
url_etcd() { etcd_client $(($1 + 1)); }
elections_ours() { max "$(status a 'round|term')" "$(status b 'round|term')" "$(status c 'round|term')"; }
elections_etcd() {
  local i
  max $(for i in 1 2 3; do
    curl -sSf --max-time 10 "$(etcd_client $i)/metrics" | grep '^etcd_server_leader_changes_seen_total ' | cut -d' ' -f2 \
      || fail "etcd-$i did not return the metric etcd_server_leader_changes_seen_total."
  done)
}

# The first member gets two of the four clients, and they are faster if it leads. So each member is the first in one of three rounds.
write_for() { # SYSTEM SIZE SECONDS ROUND
  local i urls=
  for i in 0 1 2; do urls+=${urls:+,}$("url_$1" $((($4 + i) % 3))); done
  "$work/steady" -system "$1" -endpoints "$urls" -size "$2" -seconds "$3"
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
  for system in "${systems[@]}"; do write_for "$system" "$size" "$(sized 10 1)" 0 >/dev/null; done # warm-up: .NET optimizes the nodes' code
  for load in "${loads[@]}"; do
    for ((i = 0; i < load; i++)); do
      (while :; do :; done) &
      pids[busy-$i]=$!
    done
    for ((round = 1; round <= rounds; round++)); do
      for system in "${systems[@]}"; do
        before=$("elections_$system")
        result=$(write_for "$system" "$size" "$seconds_each" "$round")
        [[ $result != "0 "* ]] || fail "$system acknowledged no write of $size bytes."
        echo "$system $size $load $result $(($("elections_$system") - before))" | tee -a "$work/results"
        check_alive
      done
    done
    for ((i = 0; i < load; i++)); do kill_hard "busy-$i"; done
  done
done

awk '{ key = $2 " bytes, " $3 " busy loops"; if (!(key in seen)) keys[seen[key] = ++count] = key; writes[$1, key] += $4 }
  END {
    for (i = 1; i <= count; i++)
      if (writes["ours", keys[i]] && writes["etcd", keys[i]])
        printf "%s: %.2f times the writes of etcd\n", keys[i], writes["ours", keys[i]] / writes["etcd", keys[i]]
  }' "$work/results" >&2
