#!/usr/bin/env bash
# Checks that a random campaign of whole nodes finds each seeded bug with the line "Campaign: whole nodes" within two minutes, and that it
# names the invariant of the bug's file. The campaign is the same for all bugs.
# usage: [SEED=1] [NO_BUILD=1] tests/Mutation/SeededBugs/campaign.sh [NAME...]
#   NAME      the name of a bug or the start of it, such as 303. Default: all bugs for the campaign.
#   SEED      the first seed
#   NO_BUILD  the solution is built already
# The last line is "N passed, N failed". A bug has passed if the campaign has found it.
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 DOTNET_GCgen0size=0x4000000
# In seconds, for each bug.
patience=120

fail() { echo "$1"; echo "0 passed, 1 failed"; exit 1; }

work=$(mktemp -d "${TMPDIR:-/tmp}/paxos-campaign-bugs-XXXXXX")
trap 'rm -rf "$work"' EXIT
[ -n "${NO_BUILD:-}" ] || dotnet build --nologo -v q || fail "The build failed."
PAXOS_ACTORS_BUGS=$work dotnet test tests/Unit/Paxos.Verification.Tests --no-build \
  --filter 'FullyQualifiedName~The_actors_as_they_are_compile|FullyQualifiedName~A_mistake_for_the_campaign' >"$work/log" 2>&1 \
  || { cat "$work/log"; fail "The assemblies with the seeded bugs did not compile."; }
cp -R src/Paxos.Node/bin/Debug/net10.0 "$work/paxos" || fail "The CLI is not built."

# Prints the line with the violation, if there is one.
campaign() { # BUG SECONDS OPTION...
  # The assemblies without a bug are optimized, and they remove the previous bug.
  cp "$work"/right/Paxos.{Protocol,Actors,Coordination}.dll "$work/paxos/" && cp "$work/$1"/Paxos.*.dll "$work/paxos/" || return
  timeout "$2" "$work/paxos/paxos" torture --whole-nodes "${@:3}" >"$work/log" 2>&1
  grep -m 1 '^seed ' "$work/log"
}

passed=0 failed=0
for file in tests/Mutation/SeededBugs/*.bug; do
  grep -q '^Campaign: ' "$file" || continue
  bug=$(basename "$file" .bug)
  for start in "${@:-}"; do
    [[ $bug == "$start"* ]] || continue
    wanted="$(sed -n 's/^Breaks: //p' "$file") is broken" seed=$((${SEED:-1} - 1)) took=0 finding=
    # A bug may break another invariant first. The campaign then goes on with the next seed.
    while [[ $finding != *"$wanted"* ]] && [ "$took" -lt "$patience" ]; do
      began=$SECONDS
      finding=$(campaign "$bug" $((patience - took)) --seed $((seed + 1)) --minutes 2)
      took=$((took + SECONDS - began)) seed=$(cut -d' ' -f2 <<<"$finding")
      [ -n "$finding" ] || break
      [ -z "$(campaign right "$patience" --seed "$seed" --runs 1)" ] || fail "This run fails without a seeded bug too: $finding"
    done
    if [[ $finding == *"$wanted"* ]]; then
      echo "found: $bug, in $took s: ${finding:0:300}"
      passed=$((passed + 1))
    else
      echo "NOT FOUND: $bug: ${finding:-$(tail -n 2 "$work/log")}"
      failed=$((failed + 1))
    fi
    break
  done
done
[ $((passed + failed)) -gt 0 ] || fail "No bug with this name is for the campaign."
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
