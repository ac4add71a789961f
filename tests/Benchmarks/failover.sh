#!/usr/bin/env bash
# Measures the time from `kill -9` of the leader to the next acknowledged write.
# usage: failover.sh [ROUNDS=20]
. "$(dirname "$0")/cluster.sh"
rounds=$(number "${1:-$(sized 20 1)}" ROUNDS)

until_written() { # ID FILE
  local written= url deadline=$((SECONDS + 120))
  url=$(http "$1")/v1/registers/failover
  until [[ $written == 20[01] ]]; do
    ((SECONDS < deadline)) || fail "node $1 acknowledged no write within 120 s. Its last HTTP status: $written."
    written=$(curl -s -o /dev/null -w '%{http_code}' --max-time 10 -X PUT -d x "$url" || true)
  done
  now_ms >"$2"
}

start_all
times=()
for ((round = 1; round <= rounds; round++)); do
  until_written a "$work/before" # the cluster accepts writes again
  dead=$(leader)
  writers=() files=()
  killed=$(now_ms)
  kill_hard "$dead"
  for id in "${!pids[@]}"; do
    files+=("$work/written-$id")
    until_written "$id" "$work/written-$id" &
    writers+=($!)
  done
  wait "${writers[@]}"
  times+=($(($(sort -n "${files[@]}" | head -1) - killed)))
  start "$dead"
  until_ready "$dead"
done
sorted=($(printf '%s\n' "${times[@]}" | sort -n))
echo "failover rounds=$rounds: median ${sorted[$((rounds / 2))]} worst ${sorted[-1]}   (ms)"
