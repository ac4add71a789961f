#!/usr/bin/env bash
# Makes the syncs of each kind of file and directory fail, and checks that the failure is reported and nothing relies on the file.
# usage: PAXOS=PROGRAM failed-syncs.sh
# Needs Linux, a C compiler and curl. The last line is "N passed, N failed".
set -uo pipefail
read -ra paxos <<<"${PAXOS:?Set PAXOS to the command that runs paxos.}"
paxos[-1]=$(realpath "${paxos[-1]}")
work=$(realpath "$(mktemp -d)")
node='' passed=0 failed=0
trap '[[ -z $node ]] || kill -9 "$node"; rm -rf "$work"' EXIT
cc -shared -fPIC -O2 -Wall -o "$work/bad-disk.so" "$(dirname "$0")/bad-disk.c" -ldl || { echo "The C compiler has failed."; exit 1; }
cd "$work" || exit 1
: >fsync
url=http://127.0.0.1:24612
alone=(node --id a --members a=127.0.0.1:24611 --http 127.0.0.1:24612 --bootstrap)
export PAXOS__LOG__SNAPSHOT_EVERY_SLOTS=10 PAXOS__LOG__RETAIN_SLOTS=2
bad=(env LD_PRELOAD="$work/bad-disk.so" BAD_DISK="$work")

# Counts a check. It has passed only if a sync has really failed.
judge() { # WHAT STATUS
  if [[ $2 == 0 && -s fsync.fired ]]; then
    passed=$((passed + 1))
  else
    echo "FAILED: $1"
    tail -3 said
    failed=$((failed + 1))
  fi
  rm -f fsync.fired
}

is_refused() { # PATTERN ARGUMENT...
  ! timeout 15 "${bad[@]}" BAD_DISK_FILES="$1" "${paxos[@]}" "${@:2}" >said 2>&1 && grep -q 'could not be synced' said
}

start() { # PATTERN DIRECTORY
  "${bad[@]}" BAD_DISK_FILES="$1" "${paxos[@]}" "${alone[@]}" --data "$2" >said 2>&1 &
  node=$!
  curl -sf --retry 60 --retry-delay 1 --retry-all-errors -o /dev/null "$url/health/ready" || { echo "The node does not start."; cat said; exit 1; }
}

stop() {
  kill -9 "$node"
  wait "$node" 2>/dev/null
  node=''
}

for pattern in '*/new/identity.new' '*/new/protocols.new' '*.journal.new' '*.journal' '*/new/segments' '*/new' "$work"; do
  is_refused "$pattern" "${alone[@]}" --data new
  judge "a new node starts although $pattern is not synced" $?
  rm -rf new
done

failures='^paxos_snapshot_failures_total\{.*"default".* [1-9]'
for pattern in '*.snapshot.new' '*/snapshots'; do
  rm -rf data
  start "$pattern" data
  for key in $(seq 40); do curl -s -o /dev/null -X PUT -d value "$url/v1/registers/$key"; done
  for _ in $(seq 60); do
    metrics=$(curl -s "$url/metrics")
    grep -qE "$failures" <<<"$metrics" && break
    sleep 0.5
  done
  grep -qE "$failures" <<<"$metrics" && grep -qE '^paxos_log_trimmed_slot\{.*"default".* 0$' <<<"$metrics"
  judge "the log is trimmed although $pattern is not synced" $?
  stop
done

start none data
for pattern in '*.part' "$work"; do
  is_refused "$pattern" backup lost.backup --endpoints "$url" && [[ ! -e lost.backup ]]
  judge "a backup counts as made although $pattern is not synced" $?
done
"${paxos[@]}" backup good.backup --endpoints "$url" >said || { echo "No backup can be made."; exit 1; }
stop

for pattern in '*.snapshot.new' '*/restored/unfinished' '*/restored' "$work"; do
  is_refused "$pattern" restore good.backup --replace --id a --data restored && [[ ! -e restored ]]
  judge "a restore counts as done although $pattern is not synced" $?
done
is_refused '*/recovered/identity.new' recover data --replace --data recovered && [[ ! -e recovered ]]
judge "a recovery counts as done although its identity is not synced" $?

echo "$passed passed, $failed failed"
((failed == 0))
