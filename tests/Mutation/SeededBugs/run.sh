#!/usr/bin/env bash
# Checks that seeded bugs are found, each by the tool that its file names: a checker, a scenario, a spec or the campaign of whole nodes.
# usage: [NO_BUILD=1] tests/Mutation/SeededBugs/run.sh NAME... | --list
#   --list    prints a Markdown table of all bugs, and runs nothing
#   NAME      the number of a bug, such as 78, or the start of its name, such as 78-actors. .ci/mutation runs all bugs.
#   NO_BUILD  the solution is built already
# The last line is "N passed, N failed". A bug has passed if it was found.
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 DOTNET_CLI_UI_LANGUAGE=en

fail() { echo "$1"; echo "0 passed, 1 failed"; exit 1; }

if [ "$*" = --list ]; then
  printf '| Name | Bug | Made before by | Breaks | Found by | After |\n|---|---|---|---|---|---|\n'
  for file in tests/Mutation/SeededBugs/*.bug; do
    awk -F ': ' -v OFS=' | ' -v name="$(basename "$file" .bug)" '
      { header[$1] = substr($0, length($1) + 3) }
      /^(Options|Simulator|Scenario|Spec|Campaign): / { finder = $0; sub(/^Options/, "Model checker", finder) }
      END { print "| " name, header["Mistake"], header["Source"], header["Breaks"], finder, header["Found"] " |" }' "$file"
  done | sort -k 2n
  exit
fi

[ $# -gt 0 ] || fail "usage: tests/Mutation/SeededBugs/run.sh NAME... | --list    .ci/mutation runs all bugs."
files=()
for name in "$@"; do
  start=$(basename -- "$name" .bug)
  [[ ! $start =~ ^[0-9]+$ ]] || start=$(printf '%02d-' "$((10#$start))")
  matches=(tests/Mutation/SeededBugs/"$start"*.bug)
  [[ -n $start && -e ${matches[0]} ]] || fail "No seeded bug has the number or name '$name'. --list prints them."
  files+=("${matches[@]}")
done
[ -n "${NO_BUILD:-}" ] || dotnet build --nologo -v q || fail "The build failed."
export NO_BUILD=1

# The model checker, the simulator or a scenario. These tools run in a test that compiles the core with the bug.
find_in_core() { # BUG
  local output
  # xunit shortens the arguments in the name of a test to 50 characters.
  output=$(dotnet test tests/Unit/Paxos.Verification.Tests --no-build --logger 'console;verbosity=detailed' \
    --filter "Tier=mutation&DisplayName~${1:0:50}" 2>&1)
  local status=$?
  echo "$output"
  # A filter that matches no test is a success for dotnet test.
  [ $status -eq 0 ] && grep -qE '^ +Passed: [1-9]' <<<"$output"
}

passed=0 failed=0
for file in "${files[@]}"; do
  bug=$(basename "$file" .bug)
  if grep -q '^Spec: ' "$file"; then finder=tests/Mutation/SeededBugs/specs.sh
  elif grep -q '^Campaign: ' "$file"; then finder=tests/Mutation/SeededBugs/campaign.sh
  else finder=find_in_core; fi
  if "$finder" "$bug"; then
    passed=$((passed + 1))
  else
    echo "NOT FOUND: $bug"
    failed=$((failed + 1))
  fi
done
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
