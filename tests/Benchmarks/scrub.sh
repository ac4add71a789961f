#!/usr/bin/env bash
# Measures what the scrub costs while it reads: the rate of new decisions, and the CPU time of an idle node. It has no pause here.
# usage: [CONFIG=FILE] [CLIENT=COMMAND] scrub.sh [DECISIONS=50000] [ROUNDS=3]    see cluster.sh and decider.sh
# shellcheck source-path=SCRIPTDIR
. "$(dirname "$0")/probe.sh"
decisions=$(number "${1:-$(sized 50000 200)}" DECISIONS)
rounds=$(number "${2:-$(sized 3 1)}" ROUNDS)
idle_seconds=$(sized 4 1)
choose_decider || echo "$numbered_names"

rate() {
  local line
  line=$("${decider[@]}" --clients "$(sized 256 20)" --total "$decisions" --endpoints "$(endpoints a b c)")
  [[ $line =~ ([0-9]+)" op/s" ]] || fail "unexpected output '$line'."
  echo "${BASH_REMATCH[1]}"
}

cpu_ticks() { awk '{ print $14 + $15 }' "/proc/${pids[b]}/stat"; }

idle_cpu() {
  local before
  sleep "$(sized 2 0)" # the last commits
  before=$(cpu_ticks)
  sleep "$idle_seconds"
  echo $((($(cpu_ticks) - before) * 1000 / $(getconf CLK_TCK) / idle_seconds))
}

speeds=(0 2MiB)
for ((round = 0; round < rounds; round++)); do
  speeds=("${speeds[1]}" "${speeds[0]}") # the order affects the result
  for speed in "${speeds[@]}"; do
    PAXOS__SCRUB__BYTES_PER_SECOND=$speed PAXOS__SCRUB__PAUSE=1ms start_all
    rate >>"$work/rate.$speed"
    idle_cpu >>"$work/cpu.$speed"
    for id in "${ids[@]}"; do kill_hard "$id" && rm -r "${work:?}/$id"; done
  done
done
for speed in 0 2MiB; do
  echo "bytes-per-second=$speed: $(median <"$work/rate.$speed") new decisions/s (of $(paste -sd ' ' "$work/rate.$speed"));" \
    "idle node $(median <"$work/cpu.$speed") ms of CPU per second"
done
