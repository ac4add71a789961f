#!/usr/bin/env bash
# Measures the cost of many idle groups on three nodes, and the time until every group has a leader.
# usage: idle-groups.sh [GROUPS=10000]
# prints the time until every group has a leader, at the start and after `kill -9` of one node and of all nodes, and the memory and
# processor use of the busiest node.
. "$(dirname "$0")/cluster.sh"
groups=$(number "${1:-$(sized 10000 12)}" GROUPS)
idle_seconds=$(sized 20 1)

echo "paxos.registers.groups = $groups" >>"$work/more.conf"
[[ -n ${CONFIG:-} ]] || options+=(--config "$work/more.conf")

ticks() { awk '{ print $14 + $15 }' "/proc/${pids[$1]}/stat"; }
since() { seconds $(($(now_ms) - $1)); }

idle() { # prints the highest processor use of a node over idle_seconds, in percent of one core
  local id before=() all=()
  for id in "${ids[@]}"; do before+=("$(ticks "$id")"); done
  sleep "$idle_seconds"
  for id in "${ids[@]}"; do
    all+=($((($(ticks "$id") - before[0]) * 1000 / (idle_seconds * $(getconf CLK_TCK)))))
    before=("${before[@]:1}")
  done
  max "${all[@]}" | awk '{ printf "%.1f", $1 / 10 }'
}

until_led_without() { # ID DEAD
  local deadline=$((SECONDS + 600)) known
  while known=$(curl -sf --max-time 10 "$(http "$1")/v1/status") || true
    [[ -z $known || $known == *'"leader":null'* || $known == *"\"leader\":\"$2\""* ]]; do
    is_running "$1" || fail "node $1 exited before every group had a leader."
    ((SECONDS < deadline)) || fail "node $1 did not know a running leader for every group within 600 s."
    sleep 0.2
  done
}

until_leads() { # ID COUNT
  local deadline=$((SECONDS + 600))
  until (($(curl -sf --max-time 10 "$(http "$1")/v1/status" | grep -o "\"leader\":\"$1\"" | wc -l || true) >= $2)); do
    is_running "$1" || fail "node $1 exited before it led $2 groups."
    ((SECONDS < deadline)) || fail "node $1 did not lead $2 groups within 600 s."
    sleep 0.5
  done
}

began=$(now_ms)
start_all
led=$(since "$began")
sleep "$(sized 45 0)" # the nodes need time to balance the leaders, and .NET to optimize the heartbeats
cost=$(idle)
memory=$(max $(for id in "${ids[@]}"; do rss_mib "$id"; done))

began=$(now_ms)
kill_hard c
until_led_without a c
until_led_without b c
without=$(since "$began")
began=$(now_ms)
start c
until_ready c
back=$(since "$began")
until_leads c $((groups * 3 / 10))
spread=$(since "$began")

for id in "${ids[@]}"; do kill_hard "$id"; done
began=$(now_ms)
start_all
echo "idle groups=$groups: led after $led s; memory $memory MiB, idle $cost % of a core;" \
  "killed one: led after $without s, it is back after $back s, and leads three tenths of all after $spread s;" \
  "all: led after $(since "$began") s"
