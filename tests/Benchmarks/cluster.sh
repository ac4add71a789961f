# Starts and stops `paxos node` processes on this machine. Other scripts source this file.
# Environment:
#   PAXOS    the command to run; default: publish and run the program of this repository
#   PORT     the first HTTP port; default 8500
#   CONFIG   a HOCON file with more settings for each node, for example ../External/Faults/sqlite-journal.conf
#   QUICK    1: tiny sizes, only to prove that a script works
# A script can first set ids (the names of the nodes) and options (more arguments for each node).
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
. "$here/common.sh"
require curl curl
root=$(cd "$here/../.." && pwd)
port=${PORT:-8500}
work=$(mktemp -d)
[[ -n ${ids:-} ]] || ids=(a b c)
[[ -n ${options:-} ]] || options=()
if [[ -n ${CONFIG:-} ]]; then # a node accepts only one --config, so CONFIG is appended to the script's own file
  for ((i = 0; i < ${#options[@]}; i++)); do
    [[ ${options[i]} != --config ]] || { cat "${options[i + 1]}" >>"$work/more.conf"; unset 'options[i]' 'options[i+1]'; break; }
  done
  cat "$CONFIG" >>"$work/more.conf"
  options=(--config "$work/more.conf" ${options[@]+"${options[@]}"})
fi
declare -A pids=()

is_running() { kill -0 "${pids[$1]}" 2>/dev/null; } # NAME

# Figures are not valid if a process exited on its own, so that fails the script too.
end() { # [EXIT-CODE]
  local code=${1:-$?} name pid
  trap '' USR1
  for name in "${!pids[@]}"; do
    is_running "$name" && continue
    echo "${0##*/}: process $name exited unexpectedly." >&2
    [[ ! -s $work/$name.log ]] || tail -5 "$work/$name.log" >&2
    ((code != 0)) || code=1
  done
  for pid in "${pids[@]}" $(jobs -pr); do kill -9 "$pid" && wait "$pid" || true; done 2>/dev/null
  rm -rf "$work"
  exit "$code"
}
trap end EXIT

if [[ -n ${PAXOS:-} ]]; then
  read -ra paxos <<<"$PAXOS"
else
  paxos=("$("$here/publish.sh")")
fi
command -v "${paxos[0]}" >/dev/null || fail "the program ${paxos[0]} does not exist. Check PAXOS."

number() { # TEXT WHAT
  [[ $1 =~ ^[1-9][0-9]*$ ]] || fail "$2: '$1' is not a positive integer."
  echo "$1"
}

declare -A http_port=()
for i in "${!ids[@]}"; do http_port[${ids[i]}]=$((port + i)); done
http() { echo "http://127.0.0.1:${http_port[$1]}"; }
members() { local id all=(); for id in "${ids[@]}"; do all+=("$id=$(remoting "$id")"); done; (IFS=,; echo "${all[*]}"); }
remoting() { echo "127.0.0.1:$((http_port[$1] + 100))"; }
endpoints() { local all=(); for id in "$@"; do all+=("$(http "$id")"); done; (IFS=,; echo "${all[*]}"); }
bench() { "${paxos[@]}" bench --endpoints "$(endpoints "${ids[@]}")" "$@"; } # FLAGS...
now_ms() { echo $((${EPOCHREALTIME/[.,]/} / 1000)); }

run_at() { exec "${@:2}"; } # ID COMMAND...: replaces this process; some fault tests override this function

start() { # ID [--join]
  local url
  url=$(http "$1")
  run_at "$1" "${paxos[@]}" node --id "$1" --bind "$(remoting "$1")" --http "${url#http://}" --data "$work/$1" \
    --members "$(members)" "${options[@]}" "${2:---bootstrap}" >>"$work/$1.log" 2>&1 &
  pids[$1]=$!
}

kill_hard() { # ID
  kill -9 "${pids[$1]}"
  wait "${pids[$1]}" 2>/dev/null || true
  unset "pids[$1]"
}

until_ready() { # ID
  local deadline=$((SECONDS + 600)) url
  url=$(http "$1")/health/ready
  until curl -sf -o /dev/null --max-time 2 "$url"; do
    is_running "$1" || fail "node $1 exited before it was ready."
    ((SECONDS < deadline)) || { tail -5 "$work/$1.log" >&2; fail "node $1 was not ready within 600 s."; }
    sleep 0.02
  done
}

start_all() {
  for id in "${ids[@]}"; do start "$id"; done
  for id in "${ids[@]}"; do until_ready "$id"; done
}

# From the node's first group. Returns 1 if the node does not answer, or if the field is missing.
try_status() { # ID FIELD
  local text pattern="\"($2)\":([0-9]+)"
  text=$(curl -sf --max-time 10 "$(http "$1")/v1/status") && [[ $text =~ $pattern ]] && echo "${BASH_REMATCH[2]}"
}
status() { try_status "$@" || fail "node $1 did not answer with a status that has the field '$2'."; } # ID FIELD

leader() {
  local id found
  for _ in $(seq 600); do
    for id in "${!pids[@]}"; do
      found=$(curl -sf --max-time 2 "$(http "$id")/v1/status" | grep -o '"leader":{"id":"[^"]*' | head -1 | cut -d'"' -f6) || continue
      [[ -n $found && -n ${pids[$found]:-} ]] && { echo "$found"; return; }
    done
    sleep 0.1
  done
  fail "no node reported a running leader within 60 s."
}

others() { local id; for id in "${ids[@]}"; do [[ $id == "$1" ]] || echo "$id"; done; } # ID

until_applied() { # ID SLOT
  local deadline=$((SECONDS + 600)) applied
  while applied=$(try_status "$1" applied || true); [[ -z $applied ]] || ((applied < $2)); do
    is_running "$1" || fail "node $1 exited before it applied slot $2."
    ((SECONDS < deadline)) || fail "node $1 did not apply slot $2 within 600 s. Its last applied slot: ${applied:-unknown}."
    sleep 0.02
  done
}

rss_mib() { awk '/^VmRSS/ { print int($2 / 1024) }' "/proc/${pids[$1]}/status"; }
seconds() { awk -v ms="$1" 'BEGIN { printf "%.2f", ms / 1000 }'; }
max() { printf '%s\n' "$@" | sort -n | tail -1; }
journal_mib() { du -sm "$work/$1" | cut -f1; }

# A node starts to record its histograms with the first request for its metrics.
scrape() { curl -sSf --max-time 60 "$(http "$2")/metrics" >"$work/$1.$2" || fail "node $2 did not return its metrics."; } # WHEN ID
metrics() { # WHEN
  local id
  sleep 1.5 # the node may answer with metrics from its cache for about a second
  for id in "${ids[@]}"; do scrape "$1" "$id"; done
}
# Prints the sum of all series that match LABELS, or returns 1 if there is none. A value may be followed by a timestamp.
try_metric() { # WHEN ID NAME [LABELS]
  awk -F '} ' -v name="$3{" -v labels="${4:-}" '
    index($0, name) == 1 && $1 ~ labels { split($2, value, " "); n += value[1]; found = 1 }
    END { if (!found) exit 1; printf "%.6f", n }' "$work/$1.$2"
}
metric() { try_metric "$@" || fail "node $2 has no metric $3${4:+ with the labels $4} ($1 the measurement)."; } # WHEN ID NAME [LABELS]
grown() { # ID NAME [LABELS]
  local from to
  # A histogram has no series until its first value.
  if [[ $2 =~ _(count|sum|bucket)$ ]]; then from=$(try_metric before "$@" || echo 0); else from=$(metric before "$@"); fi
  to=$(metric after "$@")
  awk -v a="$from" -v b="$to" 'BEGIN { printf "%.6f", b - a }'
}
# Prints how many commands the node applied in all groups between the metrics `before` and `after`.
applied_commands() { # ID
  local count
  count=$(grown "$1" paxos_log_applied_commands_total)
  ((${count%.*} > 0)) || fail "node $1 applied no command during the measurement."
  echo "${count%.*}"
}
ms() { awk -v s="$1" 'BEGIN { printf "%.1f", s * 1000 }'; }

require_strace() {
  require strace strace
  local code=0
  sleep 30 &
  timeout 0.5 strace -q -o /dev/null -p $! 2>"$work/strace.err" || code=$? # 124: strace was still running
  kill $!
  ((code == 124)) || cannot_run "strace cannot attach to a process: $(tail -1 "$work/strace.err")"
}
