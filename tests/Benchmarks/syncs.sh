#!/usr/bin/env bash
# Counts the disk syncs of each node, with one client and with 256.
# usage: [CONFIG=FILE] syncs.sh [WRITES=500]    needs strace and the permission to trace processes
# Exits with 1 if fewer than two nodes synced every write of the single client, whose writes cannot share a sync.
. "$(dirname "$0")/cluster.sh"
writes=$(number "${1:-$(sized 500 25)}" WRITES)
require_strace

# The warm-up of `paxos bench` writes too, so the leader's metrics count the writes.
measure() { # WHAT FLAGS...
  local id applied synced=0 tracers=() syncs all_syncs=0
  scrape before "$leads"
  for id in "${ids[@]}"; do
    strace -f -q -e trace=fsync,fdatasync -o "$work/$id.trace" -p "${pids[$id]}" 2>"$work/$id.strace" &
    tracers+=($!)
  done
  sleep 1 # strace needs time to attach to all threads
  bench "${@:2}" >/dev/null
  kill -INT "${tracers[@]}"
  wait "${tracers[@]}" || true
  scrape after "$leads"
  applied=$(applied_commands "$leads")
  for id in "${ids[@]}"; do
    syncs=$(grep -cE '(fsync|fdatasync)(\(| resumed).*= 0$' "$work/$id.trace" || true)
    ((syncs > 0)) || fail "strace saw no disk sync of node $id. $(tail -1 "$work/$id.strace")"
    printf '%s, node %s%s: %d writes, %d syncs, %s a write\n' "$1" "$id" "$([[ $id != "$leads" ]] || echo ' (leader)')" \
      "$applied" "$syncs" "$(awk -v s="$syncs" -v w="$applied" 'BEGIN { printf "%.2f", s / w }')"
    ((syncs < applied)) || synced=$((synced + 1))
    all_syncs=$((all_syncs + syncs))
  done
  [[ $1 == one* ]] || return 0
  ((all_syncs >= 2 * applied)) || fail "$applied writes had only $all_syncs syncs, but each write needs two."
  # On a busy machine, the nodes take turns to lag, and a node that lags syncs two writes at once.
  is_quick || ((synced >= 2)) || fail "fewer than two nodes synced every write."
}

start_all
leads=$(leader)
measure "one client" --clients 1 --total "$writes"
measure "256 clients" --clients 256 --total $((writes * 40))
