# Starts and stops `paxos node` processes on this machine. Other scripts source this file.
# Environment:
#   PAXOS    the command to run; default: publish and run the program of this repository
#   PORT     the first HTTP port; default 8500
#   CONFIG   a HOCON file with more settings for each node, for example ../faults/sqlite-journal.conf
# A script can first set ids (the names of the nodes) and options (more arguments for each node).
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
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

end() {
  for pid in "${pids[@]}"; do kill -9 "$pid" 2>/dev/null || true; done
  wait 2>/dev/null || true
  rm -rf "$work"
}
trap end EXIT
trap 'exit 130' INT TERM

if [[ -n ${PAXOS:-} ]]; then
  read -ra paxos <<<"$PAXOS"
else
  paxos=("$("$here/publish.sh")")
fi

fail() {
  echo "$(basename "$0"): $1" >&2
  exit 1
}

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
    kill -0 "${pids[$1]}" 2>/dev/null || { tail -5 "$work/$1.log" >&2; fail "node $1 exited before it was ready."; }
    ((SECONDS < deadline)) || { tail -5 "$work/$1.log" >&2; fail "node $1 was not ready within 600 s."; }
    sleep 0.02
  done
}

start_all() {
  for id in "${ids[@]}"; do start "$id"; done
  for id in "${ids[@]}"; do until_ready "$id"; done
}

# From the node's first group.
status() { # ID FIELD
  curl -sf --max-time 2 "$(http "$1")/v1/status" | grep -o "\"$2\":[0-9]*" | head -1 | cut -d: -f2
}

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
  while applied=$(status "$1" applied || true); [[ -z $applied ]] || ((applied < $2)); do
    ((SECONDS < deadline)) || fail "node $1 did not apply slot $2 within 600 s. Its last applied slot: ${applied:-unknown}."
    sleep 0.02
  done
}

rss_mib() { awk '/^VmRSS/ { print int($2 / 1024) }' "/proc/${pids[$1]}/status"; }
seconds() { awk -v ms="$1" 'BEGIN { printf "%.2f", ms / 1000 }'; }
max() { printf '%s\n' "$@" | sort -n | tail -1; }
journal_mib() { du -sm "$work/$1" | cut -f1; }

metrics() { # WHEN
  sleep 1.5 # the node may answer with metrics from its cache for about a second
  for id in "${ids[@]}"; do curl -sf "$(http "$id")/metrics" >"$work/$1.$id"; done
}
# Prints the sum of all series that match LABELS. A value may be followed by a timestamp.
metric() { # WHEN ID NAME [LABELS]
  awk -F '} ' -v name="$3{" -v labels="${4:-}" \
    'index($0, name) == 1 && $1 ~ labels { split($2, value, " "); n += value[1] } END { printf "%.6f", n }' "$work/$1.$2"
}
grown() { awk -v a="$(metric before "$@")" -v b="$(metric after "$@")" 'BEGIN { printf "%.6f", b - a }'; } # ID NAME [LABELS]
ms() { awk -v s="$1" 'BEGIN { printf "%.1f", s * 1000 }'; }
