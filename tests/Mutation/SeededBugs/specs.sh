#!/usr/bin/env bash
# Checks that the specs find the seeded bugs. Each file *.bug in this folder adds one bug, and may name a spec. The spec must pass without
# the bug, and fail with it.
# usage: [JOBS=8] [NO_BUILD=1] tests/Mutation/SeededBugs/specs.sh [NAME...]
#   NAME      the name of a bug or the start of it, such as 78-actors. Default: all bugs that name a spec.
#   JOBS      the number of bugs that are tried at the same time. Many specs find their bug by waiting in vain, which needs no CPU.
#   NO_BUILD  the solution is built already
# The last line is "N passed, N failed". A bug has passed if its spec has found it.
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 DOTNET_CLI_UI_LANGUAGE=en
# In seconds. No spec waits longer than a minute, so a longer run hangs and counts as not found.
patience=300

fail() { echo "$1"; echo "0 passed, 1 failed"; exit 1; }

bugs=()
for file in tests/Mutation/SeededBugs/*.bug; do
  grep -q '^Spec: ' "$file" || continue
  bug=$(basename "$file" .bug)
  for start in "${@:-}"; do
    if [[ $bug == "$start"* ]]; then bugs+=("$bug"); break; fi
  done
done
[ ${#bugs[@]} -gt 0 ] || fail "No bug with this name has a spec."

work=$(mktemp -d "${TMPDIR:-/tmp}/paxos-actors-bugs-XXXXXX")
trap 'rm -rf "$work"' EXIT
[ -n "${NO_BUILD:-}" ] || dotnet build --nologo -v q || fail "The build failed."
compiled="FullyQualifiedName~The_actors_as_they_are_compile"
# xunit shortens the arguments in the name of a test to 50 characters.
for bug in "${bugs[@]}"; do compiled+="|(FullyQualifiedName~ActorsBugTests&DisplayName~${bug:0:50})"; done
PAXOS_ACTORS_BUGS=$work dotnet test tests/Unit/Paxos.Verification.Tests --no-build --filter "$compiled" >"$work/log" 2>&1 \
  || { cat "$work/log"; fail "The assemblies with the seeded bugs did not compile."; }
for bug in "${bugs[@]}"; do cat "$work/$bug/spec" || fail "The assembly with the bug $bug is missing."; done >"$work/specs"
projects=$(cut -d' ' -f1 "$work/specs" | sort -u)

# Runs specs in a copy of their project's output, with the assemblies in the folder BUG. Prints "passed", "failed", "hung" or "did not run".
run() { # BUG PROJECT FILTER
  local name=${2##*/} status assembly
  local copy=$work/$1/$name log=$work/$1/log
  # Hard links, because a copy has about 100 MB. A link is removed before it is replaced, so that the other copies keep their assembly.
  cp -Rl "$work/$name" "$copy" || { echo "did not run"; return; }
  for assembly in "$work/$1/"*.dll; do
    if [ -e "$copy/${assembly##*/}" ]; then rm "$copy/${assembly##*/}" && cp "$assembly" "$copy/"; fi
  done
  # The first failure shows that the spec finds the bug. More failing cases could exceed the time limit, and look like a hang.
  timeout "$patience" dotnet test "$copy/$name.dll" --settings tests/tests.runsettings --filter "$3" -- xUnit.StopOnFail=true >"$log" 2>&1
  status=$?
  if [ $status -eq 124 ]; then echo "hung"
  elif grep -q '^Failed! ' "$log"; then echo "failed"
  elif grep -q '^Passed! ' "$log"; then echo "passed"
  else echo "did not run"; fi
}

for project in $projects; do
  cp -R "$project/bin/Debug/net11.0" "$work/${project##*/}" || fail "$project is not built."
  specs=$(awk -v project="$project" '$1 == project { print $2 }' "$work/specs" | sort -u)
  result=$(run right "$project" "$(awk '{ print "FullyQualifiedName~." $0 }' <<<"$specs" | paste -sd '|' -)")
  [ "$result" = passed ] || { cat "$work/right/log"; fail "The specs must pass without seeded bugs, but the result was: $result."; }
  # The filter must have matched every spec.
  passed=$(grep -oE 'Passed: +[0-9]+' "$work/right/log" | grep -oE '[0-9]+')
  [ "$passed" -ge "$(wc -l <<<"$specs")" ] || fail "Only $passed of $(wc -l <<<"$specs") specs ran."
done

try() { # BUG
  local project spec result message began=$SECONDS
  read -r project spec <"$work/$1/spec"
  result=$(run "$1" "$project" "FullyQualifiedName~.$spec")
  if [ "$result" = failed ]; then
    message=$(grep --text -A 1 -m 1 'Error Message:' "$work/$1/log" | tail -1 | sed 's/^ *//' | cut -c 1-100)
    echo "found: $1, in $((SECONDS - began)) s: $message"
  else
    echo "NOT FOUND: $1 ($spec $result)"
  fi
}
export -f run try
export work patience
# shellcheck disable=SC2016 # The inner shell expands the argument.
printf '%s\n' "${bugs[@]}" | xargs -n 1 -P "${JOBS:-8}" bash -c 'try "$1"' - | tee "$work/results"
found=$(grep -c '^found: ' "$work/results")
echo "$found passed, $((${#bugs[@]} - found)) failed"
[ "$found" -eq ${#bugs[@]} ]
