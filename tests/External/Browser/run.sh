#!/usr/bin/env bash
# Tests the web page: its types, its functions, and the page itself in Chromium with real nodes. Build src/Paxos.Node first.
# usage: run.sh [FILE...]     only these tests, for example browser/page.test.js. The slow browser/*.night.js run only by name
# Needs Node.js. Installs the packages in package-lock.json and Debian's Chromium. The last line is "N passed, N failed".
set -uo pipefail
cd "$(dirname "$0")"

skip() {
  printf '\n***** %s *****\n***** The tests of the web page are SKIPPED. *****\n\n0 passed, 0 failed\n' "$1"
  exit 0
}

command -v node >/dev/null && command -v npm >/dev/null || skip "Node.js is missing."
# The folder has a copy of the lock file of what is installed.
cmp -s package-lock.json node_modules/.installed \
  || { npm ci --no-audit --no-fund --loglevel=error && cp package-lock.json node_modules/.installed; } || skip "The packages cannot be installed."
tests=("$@")
if [[ $# == 0 ]]; then
  tests=(unit/*.test.js browser/*.test.js)
  echo "== types"
  npx tsc -p . || { echo "0 passed, 1 failed"; exit 1; }
fi
if [[ ${tests[*]} == *browser/* ]]; then
  CHROMIUM=$(command -v chromium) || { apt-get update -qq && apt-get install -y -qq --no-install-recommends chromium >/dev/null; } 2>/dev/null
  CHROMIUM=$(command -v chromium) || skip "Chromium is missing, and cannot be installed."
  export CHROMIUM
fi

log=$(mktemp)
trap 'rm -f "$log"' EXIT
node --test --test-concurrency=1 --test-reporter=spec "${tests[@]}" | tee "$log"
count() { grep -oE "^ℹ $1 [0-9]+" "$log" | grep -oE '[0-9]+'; }
passed=$(count pass) failed=$(($(count fail) + $(count cancelled)))
echo "$passed passed, $failed failed"
[[ $failed == 0 ]]
