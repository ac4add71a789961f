#!/usr/bin/env bash
# Counts the messages and bytes that the nodes send to each other for a write, with one client and with 256.
# usage: [CONFIG=FILE] messages.sh    needs ss (Debian: iproute2)
. "$(dirname "$0")/cluster.sh"
require ss iproute2

# The payload of all connections between nodes. Both ends of such a connection belong to nodes on this machine.
sent_bytes() {
  ss -tinOHp | grep -E "pid=($(IFS='|'; echo "${pids[*]}"))," | awk '
    match($0, /bytes_sent:[0-9]+/) { sent[$4, $5] = substr($0, RSTART + 11, RLENGTH - 11); peer[$4, $5] = $5 SUBSEP $4 }
    END { for (end in sent) if (peer[end] in sent) sum += sent[end]; printf "%.0f", sum; exit !sum }' \
    || fail "ss shows no bytes_sent for the connections between the nodes."
}

count() { # COMMAND...: prints the milliseconds, messages and bytes
  local id from bytes messages=()
  metrics before
  from=$(now_ms) bytes=$(sent_bytes)
  "$@" >/dev/null
  metrics after
  for id in "${ids[@]}"; do messages+=("$(grown "$id" paxos_node_sent_messages_total)"); done
  echo $(($(now_ms) - from)) "$(printf '%s\n' "${messages[@]}" | awk '{ sum += $1 } END { print sum }')" $(($(sent_bytes) - bytes))
}

start_all
for id in "${ids[@]}"; do scrape before "$id"; done # the first request is slow, and would inflate the idle traffic
bench --clients 256 --total "$(operations 20000)" >/dev/null # warm-up
leads=$(leader)
idle=$(count sleep "$(sized 5 0)")
awk '{ printf "idle: %.0f messages and %.0f bytes a second\n", $2 / $1 * 1000, $3 / $1 * 1000 }' <<<"$idle"
for load in "1 5000" "256 100000"; do
  read -r clients writes <<<"$load"
  used=$(count bench --clients "$clients" --total "$(sized "$writes" $((writes / 50)))")
  # The warm-up of `paxos bench` writes too, so the leader's metrics count the writes.
  writes=$(applied_commands "$leads")
  slots=$(grown "$leads" paxos_log_proposals_total)
  awk -v clients="$clients" -v writes="$writes" -v slots="$slots" '
    { share = $1 / $4; messages = ($2 - share * $5) / writes; bytes = ($3 - share * $6) / writes
      if (messages > 0 && bytes > 0)
        cost = sprintf("%.2f messages and %.0f bytes a write, in addition to those of idle nodes", messages, bytes)
      else
        cost = "too little traffic to tell it from that of idle nodes"
      printf "clients=%d: %s (%d writes in %d slots)\n", clients, cost, writes, slots }' <<<"$used $idle"
done
