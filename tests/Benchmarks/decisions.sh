#!/usr/bin/env bash
# Measures what depends on the number of stored decisions: disk, memory, lists, backup, restore, throughput, restart and member changes.
# A decision has a random name, and 30 bytes with its value. Some measurements add decisions, so each line begins with their number.
# usage: [CONFIG=FILE] [CLIENT=COMMAND] decisions.sh [DECISIONS=100000 1000000]...    see cluster.sh and decider.sh
#        decisions.sh --retire [DECISIONS=1000000] [KEPT=100000]    the same costs with three mixed kinds of names, of which two are retired
# shellcheck source-path=SCRIPTDIR
. "$(dirname "$0")/probe.sh"
retiring=()
if [[ ${1:-} == --retire ]]; then
  retiring=("$(number "${2:-$(sized 1000000 900)}" DECISIONS)" "$(number "${3:-$(sized 100000 300)}" KEPT)")
  set -- "${retiring[0]}"
fi
(($# > 0)) || if is_quick; then set -- 240; else set -- 100000 1000000; fi
previous=0
for wanted in "$@"; do
  (($(number "$wanted" DECISIONS) > previous)) || fail "DECISIONS: each number must be larger than the one before it."
  previous=$wanted
done
choose_decider || echo "$numbered_names"
http_port["d"]=$((port + 3))
http_port["restored"]=$((port + 4))
clients=$(sized 256 20)
stored=0

min() { echo $(($1 < $2 ? $1 : $2)); }
report() { echo "decisions=$stored: $*"; }
speed() { echo "$(seconds "$1") s, $((stored * 1000 / $1)) decisions/s"; } # MS
largest() { local id; for id in "${ids[@]}"; do "$1" "$id"; done | sort -n | tail -1; } # FUNCTION of a node

# Sets rate. `paxos bench` makes up to MAX-WARM-UP more decisions before it measures (see LoadBench). The backup checks this count.
decide() { # TOTAL MAX-WARM-UP [FLAGS...]
  local line
  line=$("${decider[@]}" --clients "$clients" --total "$1" --endpoints "$(endpoints a b c)" "${@:3}")
  [[ $line =~ ([0-9]+)" op/s" ]] || fail "unexpected output '$line'."
  rate=${BASH_REMATCH[1]}
  stored=$((stored + $1 + $(max "$clients" "$(min "$1" "$2")")))
}
max_warm_up=$((clients * 100))

decide_one() { # ID NAME
  curl -sSf -o /dev/null --retry 20 --retry-delay 1 -d xxxxxxxx "$(http "$1")/v1/decisions/$2"
  stored=$((stored + 1))
}

fill() { # DECISIONS
  local missing=$(($1 - stored))
  ((missing > 0)) || return 0
  decide $((missing - $(min $((missing / 2)) "$max_warm_up"))) "$max_warm_up"
  report "filled with $missing more at $rate decisions/s"
}

file_bytes() { # ID [PATTERN]
  find "$work/$1" -ignore_readdir_race -type f -name "${2:-*}" -printf '%b\n' | awk '{ n += $1 } END { printf "%.0f\n", n * 512 }'
}
store_bytes() { file_bytes "$1" 'decisions.db*'; } # ID

measure_size() {
  report "disk $(($(largest file_bytes) / stored)) bytes each, $(($(largest store_bytes) / stored)) of them in decisions.db;" \
    "memory $(largest rss_mib) MiB (largest node)"
}

first_page() {
  curl -sSf -o "$work/page" -w '%{time_total}\n' "$(http b)/v1/decisions?limit=100"
  (($(grep -o '"name"' "$work/page" | wc -l) == $(min 100 "$stored"))) || fail "the first page of the list is not full."
}

measure_list() {
  local before first later
  before=$(rss_mib b)
  first=$(first_page)
  later=$(for _ in 1 2 3 4 5; do first_page; done | median)
  report "first page of the list $(ms "$first") ms, median of 5 more $(ms "$later") ms; memory from $before to $(rss_mib b) MiB"
}

measure_backup() {
  local began
  began=$(now_ms)
  "${paxos[@]}" backup "$work/backup" --endpoints "$(endpoints a)" >"$work/backup.log"
  report "backup $(speed $(($(now_ms) - began)))"
  grep -q " $stored decisions" "$work/backup.log" || fail "the backup does not have $stored decisions: $(cat "$work/backup.log")"
}

# Includes the first start, because the command can leave work to the node.
measure_restore() {
  local began command_ms ids=(restored)
  began=$(now_ms)
  "${paxos[@]}" restore "$work/backup" --replace --id restored --data "$work/restored" >/dev/null
  command_ms=$(($(now_ms) - began))
  start restored
  until_ready restored
  eventually "the restored node did not return a decision" curl -sf -o /dev/null "$(http restored)/v1/decisions/first"
  report "restore until the first read $(speed $(($(now_ms) - began))); the command alone $(seconds "$command_ms") s"
  wipe restored
  rm "$work/backup"
}

measure_throughput() {
  local from=$stored
  decide "$sample" "$max_warm_up"
  first_rate=${first_rate:-$rate}
  echo "decisions=$from to $stored: $rate new decisions/s, $(ratio "$rate" "$first_rate") of the nearly empty store's"
}

measure_restart() {
  local began
  kill_hard c
  began=$(now_ms)
  start c
  until_ready c
  decide_one c "restart-$stored"
  report "restart after kill -9 until a new decision $(seconds $(($(now_ms) - began))) s; memory then $(rss_mib c) MiB"
}

eventually() { # FAILURE COMMAND...
  local id deadline=$((SECONDS + 1200))
  until "${@:2}"; do
    for id in "${!pids[@]}"; do is_running "$id" || fail "$1, because $id exited."; done
    ((SECONDS < deadline)) || fail "$1 within 1200 s."
    sleep 0.05
  done
}

wipe() { kill_hard "$1"; rm -r "${work:?}/$1" "$work/$1.log"; } # ID

current_epoch() { status a 'configuration":\{"epoch'; }

# Sets began and epoch. The members refuse a change until they are connected to the new node.
request_change() { # ARGUMENTS...
  local deadline=$((SECONDS + 60))
  epoch=$(($(current_epoch) + 1))
  until began=$(now_ms); "${paxos[@]}" members "$@" --endpoints "$(endpoints a b)" >"$work/members.log" 2>&1; do
    # On a busy machine, the command can give up on a change that was made.
    (($(current_epoch) < epoch)) || break
    ((SECONDS < deadline)) || fail "members $*: $(cat "$work/members.log")"
    sleep 0.2
  done
}

has_settled() { # ID EPOCH
  local text pattern='"configuration":\{"epoch":([0-9]+)'
  text=$(curl -sf --max-time 10 "$(http "$1")/v1/status") || return 1
  [[ $text == *'"settled":true'* && $text =~ $pattern ]] && ((BASH_REMATCH[1] >= $2))
}

# The probe decides on a and b, which stay members.
measure_change() { # add|replace|remove ID
  local began epoch id longest failures made copy=''
  if [[ $1 == remove ]]; then
    start_probe decide a b
    request_change "$@"
  else
    start "$2" --join
    eventually "node $2 did not ask to join" grep -qs 'Waiting to be made a member' "$work/$2.log"
    start_probe decide a b
    request_change "$@" --wait 0
    eventually "node $2 did not get its vote" grep -q 'Decisions: this node votes in epoch' "$work/$2.log"
    copy="; copy to the new voter $(speed $(($(now_ms) - began)))"
  fi
  for id in a b c; do eventually "the change did not settle on node $id" has_settled "$id" "$epoch"; done
  sleep "$(sized 1 0)" # the nodes may still clean up
  stop_probe
  read -r _ longest failures made < <(tail -1 "$work/probe")
  report "members $1: longest wait $longest ms, $failures failed calls for $made decisions$copy"
  stored=$((stored + made))
}

retire_under_load() { # MODE NUMBER...: see retiring.py
  python3 -B "$here/retiring.py" "$1" "${*:2}" "$(endpoints a b c)" "$work" "$clients" "${paxos[@]}"
}

measure_kept() {
  stored=$(scrape now a && metric now a paxos_decisions_stored)
  stored=${stored%.*}
  "${paxos[@]}" backup "$work/backup" --endpoints "$(endpoints a)" >/dev/null
  report "decisions.db $(largest database_bytes) bytes, backup $(wc -c <"$work/backup") bytes"
  "${paxos[@]}" restore "$work/backup" --replace --id restored --data "$work/restored" >/dev/null
  report "a store with only these decisions $(wc -c <"$work/restored/decisions.db") bytes"
  rm -r "$work/backup" "$work/restored"
  measure_change add d
  measure_change remove d
  wipe d
}

# The newest pages are only in the write-ahead log, so this asks a copy of both files for its size.
database_bytes() { # ID
  cp "$work/$1/decisions.db" "$work/sized.db"
  cp "$work/$1/decisions.db-wal" "$work/sized.db-wal"
  python3 -c 'import sqlite3, sys; print(*sqlite3.connect(sys.argv[1]).execute(sys.argv[2]).fetchone())' "$work/sized.db" \
    'SELECT page_count * page_size FROM pragma_page_count, pragma_page_size'
  rm -f "$work"/sized.db*
}

start_all
if ((${#retiring[@]} > 0)); then
  retire_under_load fill "${retiring[1]}"
  measure_kept
  retire_under_load keep "${retiring[@]}"
  measure_kept
  retire_under_load sweep "${retiring[1]}"
  exit
fi
decide_one a first
# A warmed-up store is not quite empty. The JIT compiler needs time rather than calls, so the rate is low.
decide "$(min 15000 $(($1 * 3 / 20 + 1)))" 2000 --rate 1000
first_page >/dev/null
# All samples are equally large, because the client gets faster during a run.
sample=$(min 100000 $(($1 < 100000 ? $1 / 3 + 1 : $1 / 2)))
measure_throughput
for wanted in "$@"; do
  fill "$wanted"
  measure_size
  measure_list
  measure_backup
  measure_restore
  measure_throughput # before the restart, which discards the optimized code of c
  measure_restart
  measure_change add d
  measure_change remove d
  wipe d
  wipe c
  measure_change replace c
  until_ready c
done
