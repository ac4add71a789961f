# shellcheck shell=bash source-path=SCRIPTDIR
# Adds to cluster.sh what the benchmarks of decisions share: a probe for the longest wait, and medians. Other scripts source this file.
. "$(dirname "${BASH_SOURCE[0]}")/cluster.sh"
. "$here/decider.sh"
require python3 python3

start_probe() { # KINDS ID...: see probe.py
  : >"$work/probe"
  python3 "$here/probe.py" "$1" "$(endpoints "${@:2}")" >>"$work/probe" &
  pids["probe"]=$!
  until [[ -s $work/probe ]]; do
    is_running probe || fail "the probe did not start."
    sleep 0.02
  done
}

# Waits for the open calls. The results are then in $work/probe.
stop_probe() {
  kill "${pids[probe]}"
  wait "${pids[probe]}"
  unset "pids[probe]"
}

median() { sort -n | awk '{ sorted[NR] = $1 } END { print sorted[int(NR / 2) + 1] }'; } # of the lines of stdin
ratio() { awk -v a="$1" -v b="$2" 'BEGIN { printf "%.2f", a / b }'; }
