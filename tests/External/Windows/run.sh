#!/usr/bin/env bash
# Runs the Windows program under Wine, which enforces the sharing rules of Windows: the quick start, snapshots, catch-up, backup, restore and
# recovery. Needs Debian's wine and wine64, curl, and tests/External/Windows/publish.sh. Uses the ports 21700 to 21712.
# 'paxos up' adds 10,000 for remoting. That must stay below 32768, because a closed connection of curl blocks its own port for a minute.
# usage: tests/External/Windows/run.sh
# shellcheck disable=SC2317 # check and eventually call the functions.
set -uo pipefail
program=$(realpath "$(dirname "$0")/../../../out/windows/paxos.exe")
[[ -e $program ]] || { echo "Run tests/External/Windows/publish.sh first." >&2; exit 1; }
work=$(mktemp -d)
export WINEPREFIX=$work/wine WINEDEBUG=-all WINEDLLOVERRIDES='mscoree,mshtml=' DOTNET_EnableWriteXorExecute=0
trap 'wineserver -k; wait; rm -rf "$work"' EXIT
cd "$work" || exit 1
wine wineboot -i >wineboot.log 2>&1 || { cat wineboot.log; exit 1; }
# .NET's assemblies need mscoree. It was only turned off so that Wine does not ask for Mono.
unset WINEDLLOVERRIDES
# Under Wine, .NET can die with "SuspendThread failed" if it pauses all threads while one of them ends. It pauses them to collect garbage and
# to optimize methods, so both are put off.
export DOTNET_GCgen0size=0x40000000 DOTNET_TC_CallCounting=0
export PAXOS__LOG__SNAPSHOT_EVERY_SLOTS=50 PAXOS__LOG__SNAPSHOT_SOONEST_SLOTS=10 PAXOS__LOG__RETAIN_SLOTS=10 PAXOS__HEARING__PATIENCE=50
members=a=127.0.0.1:21700,b=127.0.0.1:21701,c=127.0.0.1:21702
declare -A url=([a]=http://127.0.0.1:21710 [b]=http://127.0.0.1:21711 [c]=http://127.0.0.1:21712) pid
passed=0

paxos() { wine "$program" "$@" </dev/null; }

# Each check needs the earlier ones, so the first failure ends the script.
check() { # NAME COMMAND...
  if "${@:2}" >said 2>&1; then
    passed=$((passed + 1))
    echo "ok: $1"
  else
    echo "FAILED: $1"
    # The newest log comes first, because a CI system may show only the first lines.
    find . -maxdepth 1 -name '*.log' -printf '%T@ %p\n' | sort -rn | cut -d' ' -f2 | xargs tail -n 15 said
    echo "$passed passed, 1 failed"
    exit 1
  fi
}

eventually() {
  local end=$((SECONDS + 120))
  until "$@"; do
    ((SECONDS < end)) || return 1
    sleep 0.3
  done
}

start() { # ID DIRECTORY MEMBERS
  wine "$program" node --id "$1" --data "$2" --members "$3" --http "${url[$1]#http://}" --bootstrap >>"$1.log" 2>&1 </dev/null &
  pid[$1]=$!
}

crash() { for id; do kill -9 "${pid[$id]}"; wait "${pid[$id]}" 2>/dev/null; eventually is_down "$id"; done; }
is_down() { ! curl -s -m 2 "${url[$1]}/health/live" >/dev/null; }
is_ready() { for id; do curl -sf -m 5 "${url[$id]}/health/ready" >/dev/null || return 1; done; }
has() { [[ $(curl -sf -m 20 "${url[$1]}/v1/registers/$2") == value ]]; }
metric() { curl -s -m 20 "${url[$1]}/metrics" | awk -v name="$2{" 'index($0, name) == 1 && /paxos_group="default"/ { print $2 }'; }
is_above() { (($(metric "$1" "$2") + 0 > $3)); }
has_no_failures() { for id; do [[ $(metric "$id" paxos_snapshot_failures_total) == 0 ]] || return 1; done; }
write() { for n in $(seq "$2" "$3"); do eventually curl -sf -m 20 -o /dev/null -X PUT -d value "${url[$1]}/v1/registers/k$n" || return 1; done; }
has_two_snapshots() { (($(find "$1/snapshots" -name 'default-*.snapshot' | wc -l) == 2)); }

serves_alone() { # DIRECTORY
  start a "$1" a=127.0.0.1:21700
  eventually is_ready a && eventually has a k1 && has a k300 && write a 301 301
  local status=$?
  crash a
  return $status
}

prints() { [[ $(paxos "${@:2}" | tr -d '\r') == "$1" ]]; }

# The script counts in a file until the file NAME.stop exists.
write_script() {
  printf '%s\r\n' '@echo off' :again "echo x>>$1.count" 'ping -n 2 127.0.0.1 >nul' "if not exist $1.stop goto again" >"$1.bat"
}

script_runs() { pgrep -f "cmd(.exe)? +/c $1.bat" | grep -qvx "${pid[lock]}"; }
script_has_ended() { ! script_runs "$1"; }
has_counted() { (($(wc -l <"$1.count") > $2)); }

script_dies_with_wrapper() {
  write_script killed
  wine "$program" lock killed --endpoints "${url[a]}" --timeout 40 -- cmd /c 'cmd /c killed.bat' >>lock.log 2>&1 </dev/null &
  pid[lock]=$!
  eventually test -s killed.count && script_runs killed && kill -9 "${pid[lock]}" && eventually script_has_ended killed
}

daemon_outlives_wrapper() {
  write_script daemon
  paxos lock daemon --endpoints "${url[a]}" --timeout 60 --no-wait-for-children -- cmd /c start /b cmd /c daemon.bat >>lock.log 2>&1 \
    && eventually test -s daemon.count && eventually has_counted daemon $(($(wc -l <daemon.count) + 1)) && touch daemon.stop
}

orphan_ends_with_lost_lock() { # stops all nodes
  write_script orphan
  write_script holder
  printf '%s\r\n' 'cmd /c start /b cmd /c orphan.bat' holder.bat >both.bat
  # Wine tells the exit code of a killed process only to other Windows programs.
  printf '%s\r\n' '@echo off' "%1 lock lost --endpoints ${url[a]} --timeout 15 -- cmd /c both.bat" 'echo exit code %errorlevel%' >lost.bat
  wine cmd /c lost.bat "Z:${program//\//\\}" >>lock.log 2>&1 </dev/null &
  pid[lock]=$!
  eventually test -s orphan.count -a -s holder.count && script_runs orphan && crash a b c && eventually script_has_ended orphan \
    && eventually grep -q 'exit code 125' lock.log && grep -q "the lock 'lost' was lost" lock.log
}

for id in a b c; do start $id $id $members; done
check "three nodes form a cluster" eventually is_ready a b c
check "they take writes" write a 1 20
crash c
check "two nodes take writes" write a 21 300
check "the log is compacted" eventually is_above a paxos_log_trimmed_slot 100
check "old snapshots are deleted" eventually has_two_snapshots b
check "the second node compacts too" eventually is_above b paxos_log_trimmed_slot 100
start c c $members
check "a node catches up" eventually has c k300
check "it has received a snapshot" grep -q "from another node's snapshot" c.log
check "no snapshot has failed" has_no_failures a b c
check "backup" paxos backup 'my copy.backup' --endpoints "${url[a]}"
check "a command runs under a lock" prints locked lock job --endpoints "${url[a]}" --timeout 60 -- cmd /c echo locked
check "a killed wrapper takes the script and its children with it" script_dies_with_wrapper
check "a daemon outlives the release of the lock" daemon_outlives_wrapper
check "a lost lock ends an orphan of the script" orphan_ends_with_lost_lock
check "restore" paxos restore 'my copy.backup' --replace --id a --data restored
check "the restored node serves" serves_alone restored
mkdir recovered
check "doctor" paxos doctor c
check "recovery into an empty directory" paxos recover c --replace --id a --data recovered
check "the recovered node serves" serves_alone recovered

wine "$program" up --data 'quick start' --http-port 21710 >up.log 2>&1 </dev/null &
check "paxos up" eventually grep -qs '3 nodes are ready' up.log
check "set" paxos set lamp on --endpoints "${url[a]}"
check "get" prints on get lamp --endpoints "${url[c]}"

echo "$passed passed, 0 failed"
