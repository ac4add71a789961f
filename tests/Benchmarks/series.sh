#!/usr/bin/env bash
# Runs a series of measurements on one new cluster. `curves` calls this script for each line of a chart.
# usage: [IDS="a b c"] [CONFIG=FILE] [PAUSED=1] [SLOW=follower|leader:MICROSECONDS] series.sh NAME X "FLAGS" [X "FLAGS"]...
#   NAME: the name of the line; X: the position of a point on the x axis; FLAGS: the arguments of `paxos bench` for this point
#   PAUSED: one follower is paused (SIGSTOP) during each measurement
#   SLOW: each disk sync of that node takes this much longer. strace itself slows the node down too, so compare with SLOW=follower:0.
# In quick mode, the script measures only the first two points, and has a default series.
read -ra ids <<<"${IDS:-a b c}"
. "$(dirname "$0")/cluster.sh"
(($# > 0)) || ! is_quick || set -- writes 1 "--clients 1 --total 3000" 16 "--clients 16 --total 20000"
(($# >= 3 && $# % 2 == 1)) || fail 'expected the arguments NAME X "FLAGS" [X "FLAGS"]...'
name=$1
shift
! is_quick || set -- "${@:1:4}"
bench() { timeout --verbose 240 "${paxos[@]}" bench --endpoints "$(endpoints "${running[@]}")" "$@"; }
running=("${ids[@]}")
[[ -z ${SLOW:-} ]] || require_strace

slow_down() {
  local delay=()
  ((${SLOW#*:} == 0)) || delay=(-e "inject=fsync,fdatasync:delay_exit=${SLOW#*:}")
  strace -f -q -e trace=fsync,fdatasync "${delay[@]}" -o "$work/slow.trace" -p "${pids[$slow]}" 2>"$work/strace.err" &
  tracer=$!
  sleep 1 # strace needs time to attach to all threads
}

# Fails if no sync was delayed, because the measurement would then be wrong.
speed_up() { # WHAT
  local slowed='= 0'
  ((${SLOW#*:} == 0)) || slowed='= 0 \(DELAYED\)'
  kill -INT "$tracer"
  wait "$tracer" || true
  grep -qE "$slowed\$" "$work/slow.trace" || fail "$1: strace did not slow down any disk sync of node $slow. $(tail -1 "$work/strace.err")"
}

start_all
bench --clients 256 --total "$(operations 100000)" >/dev/null # warm-up: .NET optimizes the nodes' code
paused=
if [[ -n ${PAUSED:-} ]]; then
  paused=$(others "$(leader)" | sed -n '$p')
  mapfile -t running < <(others "$paused")
fi
if [[ -n ${SLOW:-} ]]; then
  slow=$(leader)
  [[ $SLOW == leader:* ]] || slow=$(others "$slow" | sed -n '$p')
fi
while (($# > 0)); do
  [[ -z $paused ]] || kill -STOP "${pids[$paused]}"
  [[ -z ${SLOW:-} ]] || slow_down
  flags=$2
  [[ ! $flags =~ --total\ ([0-9]+) ]] || flags=${flags/"${BASH_REMATCH[0]}"/--total $(operations "${BASH_REMATCH[1]}")}
  # shellcheck disable=SC2086 # several flags
  result=$(bench --json $flags | tr -d '\n') || fail "$name, $1: paxos bench exited with code $?: $result"
  [[ -z $paused ]] || kill -CONT "${pids[$paused]}"
  [[ -z ${SLOW:-} ]] || speed_up "$name, $1"
  printf '%s\t%s\t%s\n' "$name" "$1" "$result"
  shift 2
done
