#!/usr/bin/env bash
# Runs the tests of this directory against our nodes. Build src/Paxos.Node first.
# usage: run.sh [--short] [OPERATIONS]
#   --short      only the recorded sessions, a part of kazoo's suite, and the comparison, for a minute each
#   OPERATIONS   (default 100000, or 15000 with --short) of the comparison with Apache ZooKeeper
# The last line is "N passed, N failed".
set -uo pipefail
cd "$(dirname "$0")"
is_short='' operations=100000 of_kazoo=() seed=$RANDOM
if [[ ${1:-} == --short ]]; then
  shift
  # Always the same history, so that CI judges the change and not the seed.
  is_short=1 seed=1 operations=15000 of_kazoo=(-k "test_lock or test_election or test_queue or test_watchers")
fi
operations=${1:-$operations}
passed=0 failed=0

check() {
  echo "== $*"
  if "$@"; then passed=$((passed + 1)); else failed=$((failed + 1)); echo "FAILED: $*"; fi
}

./setup.sh || { echo "The packages of Apache ZooKeeper cannot be installed."; echo "0 passed, 1 failed"; exit 1; }
check ./nodes.sh with 3 ./clients.sh
check ./nodes.sh with 3 ./kazoo.sh "${of_kazoo[@]}"
check ./tls.sh
check ./compare.sh 1 --ops "$operations" --seed "$seed"
if [[ -z $is_short ]]; then
  # Full disks are tested only if disks can be mounted here.
  disk=()
  if unshare --mount true 2>/dev/null; then disk=(DISK=64m); fi
  check ./compare.sh 3 --ops "$operations" --seed "$seed"
  check env "${disk[@]}" ./nodes.sh with 3 ./server.sh
  check ./nodes.sh with 3 ./curator.sh
  check ./import.sh --seed "$seed"
  check ./crashes.sh 60
fi
echo "$passed passed, $failed failed"
[[ $failed == 0 ]]
