#!/usr/bin/env bash
# Kills and restarts a whole cluster. Measures the time until a write is acknowledged, and the processor time of a node until then. Compares
# both journals of our cluster, and etcd.
# usage: [OTHER=PROGRAM] cold-start.sh [ROUNDS=7] [WRITES=20000]
#   WRITES: the number of writes before the first restart; OTHER: another build of paxos, which is measured too
. "$(dirname "$0")/cluster.sh"
. "$here/peers/etcd.sh"
rounds=$(number "${1:-$(sized 7 1)}" ROUNDS)
writes=$(number "${2:-$(operations 20000)}" WRITES)
require python3 python3
note() { echo "$1" >&2; }

launch_ours() { local id; for id in "${ids[@]}"; do start "$id"; done; }
wait_ours() { local id; for id in "${ids[@]}"; do until_ready "$id"; done; }
fill_ours() { bench --clients 16 --total "$writes" >&2; }
launch_in() { # SUBDIRECTORY
  local work=$work/$1
  mkdir -p "$work"
  launch_ours
}
# In its own directory, because the setting does not move existing logs.
launch_ours-sql() { local options=(--config "$root/tests/External/Faults/sql-journal.conf"); launch_in sql; }
fill_ours-sql() { fill_ours; }
wait_ours-sql() { wait_ours; }
first_ours-sql() { first_ours; }
launch_other() { local paxos=("$OTHER"); launch_in other; }
wait_other() { wait_ours; }
fill_other() { local paxos=("$OTHER"); fill_ours; }
first_other() { first_ours; }
first_ours() {
  python3 "$here/first_write.py" PUT x "$(http a)/v1/registers/first" "$(http b)/v1/registers/first" "$(http c)/v1/registers/first"
}
fill_etcd() { (bench_etcd write 16 "$writes") >&2; }
first_etcd() { # etcd expects the key and the value in base64
  python3 "$here/first_write.py" POST '{"key":"Zmlyc3Q=","value":"eA=="}' \
    "$(etcd_client 1)/v3/kv/put" "$(etcd_client 2)/v3/kv/put" "$(etcd_client 3)/v3/kv/put"
}

processor_ms() { # prints the average processor time of the nodes
  local pid stat ticks=0
  for pid in "${pids[@]}"; do
    read -r stat <"/proc/$pid/stat"
    read -ra stat <<<"${stat##*) }"
    ticks=$((ticks + stat[11] + stat[12]))
  done
  echo $((ticks * 1000 / $(getconf CLK_TCK) / ${#pids[@]}))
}
kill_all() { local id; for id in "${!pids[@]}"; do kill_hard "$id"; done; }
median() { printf '%s\n' "$@" | sort -n | sed -n "$((($# + 1) / 2))p"; }

systems=(ours ours-sql)
[[ -z ${OTHER:-} ]] || systems+=(other)
! have_etcd || systems+=(etcd)
for system in "${systems[@]}"; do
  "launch_$system"
  "wait_$system"
  "fill_$system"
  kill_all
done
declare -A times=() used=()
for ((round = 1; round <= rounds; round++)); do
  for system in "${systems[@]}"; do
    began=$(now_ms)
    "launch_$system"
    written=$("first_$system")
    cost=$(processor_ms)
    echo "$system, round $round: $((written - began)) ms, $cost ms of processor time" >&2
    times[$system]+=" $((written - began))" used[$system]+=" $cost"
    "wait_$system"
    kill_all
  done
done
for system in "${systems[@]}"; do
  # shellcheck disable=SC2086 # a list of numbers
  echo "$system rounds=$rounds: first write after $(median ${times[$system]}) ms (worst $(max ${times[$system]}));" \
    "processor time of a node $(median ${used[$system]}) ms"
done
