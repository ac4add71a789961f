#!/usr/bin/env bash
# Measures the longest time without an acknowledged write, during each fault and in the 5 s after it.
# usage: [NODES='a b c d e'] [HELD=5] availability.sh [FAULT...]
#   NODES  Three nodes get crashes and network faults. Five nodes get partial partitions.
#   HELD   the duration of each fault in seconds
#   FAULT  the faults to measure, such as leader_killed. They are listed at the end of this file. Default: all.
# Exits with 1 if a node has lost an acknowledged write.
. "$(dirname "$0")/inside.sh"
faults=$(cd "$(dirname "$0")" && pwd)
read -ra ids <<<"${NODES:-a b c}"
. "$faults/../../Benchmarks/cluster.sh"
. "$faults/network.sh"
. "$faults/writing.sh"

held=${HELD:-$(sized 5 2)} # the duration of a fault in seconds
after=$(sized 5 1)

measure() { # FAULT ETCD GOAL TEXT
  local fault=$1 etcd=$2 goal=$3 text=$4 during afterwards urls=() verdict=met checked id began ended
  for id in "${ids[@]}"; do until_ready "$id"; urls+=("$(http "$id")"); done
  leads=$(leader)
  follows=$(others "$leads" | sed -n 1p)
  begin_writing
  "${fault}_begin"
  sleep "$held"
  ended=$(now_ms)
  "${fault}_end"
  for id in "${ids[@]}"; do [[ -n ${pids[$id]:-} ]] || start "$id"; done
  sleep "$after"
  during=$(gap "$began" "$ended") afterwards=$(gap "$ended" $((ended + after * 1000)))
  for id in "${ids[@]}"; do until_ready "$id"; done
  end_writing
  checked=$(python3 "$faults/judge.py" check "$log" "${urls[@]}" 2>&1 | tail -1) || wrong=1
  if [[ $goal == - ]]; then verdict=; elif ! within "$during" "$goal" || ! within "$afterwards" "$goal"; then verdict=MISSED; fi
  row "$text" "$during" "$afterwards" "$etcd" "$goal" "$verdict" "$checked"
}

strike() { began=$(now_ms); }

nothing_begin() { strike; }
nothing_end() { :; }

leader_killed_begin() { strike; kill_hard "$leads"; }
leader_killed_end() { :; } # `measure` restarts all nodes that do not run

follower_killed_begin() { strike; kill_hard "$follows"; }
follower_killed_end() { :; }

leader_paused_begin() { strike; kill -STOP "${pids[$leads]}"; }
leader_paused_end() { kill -CONT "${pids[$leads]}"; }

# The measurement starts when all nodes answer HTTP requests, even if they are not ready yet.
all_killed_begin() {
  local id deadline=$((SECONDS + 120))
  strike
  for id in "${ids[@]}"; do kill_hard "$id"; done
  for id in "${ids[@]}"; do start "$id"; done
  for id in "${ids[@]}"; do
    until curl -sf -o /dev/null --max-time 1 "$(http "$id")/health/live"; do
      is_running "$id" && ((SECONDS < deadline)) || fail "node $id did not answer after its restart."
      sleep 0.02
    done
  done
  strike
}
all_killed_end() { :; }

leader_cut_off_begin() { strike; cut_between "$leads" "$(others "$leads" | xargs)"; }
follower_cut_off_begin() { strike; cut_between "$follows" "$(others "$follows" | xargs)"; }
deaf_leader_begin() { strike; deafen "$leads" $(others "$leads"); }
loss_begin() { strike; lose 10; }

# All nodes are connected only to one follower, the hub.
quorum_loss_begin() {
  local one rest
  strike
  for one in "$leads" $(others "$leads" | tail -n +2); do
    rest=$(others "$one" | grep -vx "$follows")
    deafen "$one" $rest
  done
}

# As in quorum_loss, but the leader is not connected to the hub.
constrained_begin() {
  quorum_loss_begin
  cut_between "$leads" "$follows"
}

# As in constrained, but the hub also lacks the last writes. In Raft, the others then refuse it their votes.
constrained_behind_begin() {
  local rest=$(others "$leads" | tail -n +2 | xargs)
  cut_between "$follows" "$leads $rest"
  sleep 0.2 # for some writes, but less than the failure detector needs
  quorum_loss_begin
  mend_between "$follows" "$rest"
}

# Only the fifth node is connected to both pairs of nodes. The leader is in one of the pairs.
bridge_begin() {
  local rest=($(others "$leads" | tail -n +2))
  strike
  cut_between "$leads ${rest[0]}" "${rest[1]} ${rest[2]}"
}

# Each node of a chain is connected only to its neighbours. The leader is at one end.
chained_begin() {
  local chain=("$leads" $(others "$leads")) i j
  strike
  for i in "${!chain[@]}"; do
    local far=()
    for j in "${!chain[@]}"; do ((j < i - 1 || j > i + 1)) && far+=("${chain[j]}"); done
    deafen "${chain[i]}" "${far[@]}"
  done
}

for cut in leader_cut_off follower_cut_off deaf_leader loss quorum_loss constrained constrained_behind bridge chained; do
  eval "${cut}_end() { ((\$(dropped) > 0)) || fail 'No packet was dropped, so the fault did not happen.'; heal; }"
done

wanted=("$@")
known=
measure_if_wanted() { # FAULT ...
  known+=" $1"
  [[ ${#wanted[@]} == 0 || " ${wanted[*]} " == *" $1 "* ]] || return 0
  case $1 in
    nothing | leader_killed | follower_killed | leader_paused | all_killed) measure "$@" ;;
    *) if [[ -n $network ]]; then measure "$@"; else skipped "$4" "$no_network"; fi ;;
  esac
}

command -v python3 >/dev/null || { skipped "availability" "python3 is missing"; exit 0; }
row "${#ids[@]} nodes, $(date -u '+%F %R'), load $(cut -d' ' -f1 /proc/loadavg)" \
  "during s" "after s" "etcd 3.4 (s)" goal "" "acknowledged writes"
start_all
if ((${#ids[@]} == 3)); then
  measure_if_wanted nothing - 0.2 "no fault"
  measure_if_wanted leader_killed "1.0-1.3" 1.0 "leader killed and restarted"
  measure_if_wanted follower_killed - 0.2 "follower killed and restarted"
  measure_if_wanted leader_paused "1.0-1.2" 1.0 "leader paused"
  measure_if_wanted leader_cut_off "1.1-1.4, after 1.5-3.4" 1.0 "leader cut off"
  measure_if_wanted follower_cut_off "2.1-6.1" 0.2 "follower cut off"
  measure_if_wanted deaf_leader "1.2-1.8" 1.0 "leader receives nothing"
  measure_if_wanted loss "0.6-0.8" 1.0 "10 % of packets lost"
  measure_if_wanted all_killed "0.4-0.5" 1.0 "all killed, measured from restart"
else
  measure_if_wanted quorum_loss "3.7-13.5" 2.0 "quorum loss"
  measure_if_wanted constrained "no service" 2.0 "constrained"
  # Raft then has no leader until the network is repaired, because the others do not vote for the hub.
  grep -qs '^paxos.protocol = raft' "${CONFIG:-/dev/null}" && behind=- || behind=2.0
  measure_if_wanted constrained_behind - "$behind" "constrained, the hub is behind"
  measure_if_wanted bridge "5.8-13.4" 2.0 "bridge"
  measure_if_wanted chained - 2.0 "chained"
fi
for fault in "${wanted[@]}"; do
  [[ "$known " == *" $fault "* ]] || fail "there is no fault '$fault' for ${#ids[@]} nodes. Use one of:$known."
done
judge_rows
