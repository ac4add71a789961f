#!/usr/bin/env bash
# Checks that a random campaign of whole nodes finds each seeded bug with the line "Campaign: whole nodes", and that it names the invariant
# of the bug's file. The campaign is the same for all bugs. Budgets are in runs, so the verdict does not depend on the machine's speed.
# usage: [SEED=1] [NO_BUILD=1] tests/Mutation/SeededBugs/campaign.sh [NAME...]
#   NAME      the name of a bug or the start of it, such as 303. Default: all bugs for the campaign.
#   SEED      the first seed of each search
#   NO_BUILD  the solution is built already
# The last line is "N passed, N failed". A bug has passed if the campaign has found it.
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 DOTNET_GCgen0size=0x4000000
# No bug needs more than 50 runs on average. A search that is 20 times as long fails with a probability of e^-20.
# A rarer bug needs a spec.
budget=1000
# A run takes about a second. Only a process that hangs reaches this timeout.
runs_per_process=200 hang=2h

fail() { echo "$1"; echo "0 passed, 1 failed"; exit 1; }

first=${SEED:-1}
[[ $first =~ ^(0|[1-9][0-9]{0,8})$ ]] || fail "SEED must be a number of up to nine digits, not '$first'."

work=$(mktemp -d "${TMPDIR:-/tmp}/paxos-campaign-bugs-XXXXXX")
trap 'rm -rf "$work"' EXIT
[ -n "${NO_BUILD:-}" ] || dotnet build --nologo -v q || fail "The build failed."
filter='FullyQualifiedName~The_actors_as_they_are_compile'
for start in "${@:-}"; do filter+="|(FullyQualifiedName~A_mistake_for_the_campaign${start:+&DisplayName~$start})"; done
PAXOS_ACTORS_BUGS=$work dotnet test tests/Unit/Paxos.Verification.Tests --no-build --filter "$filter" >"$work/log" 2>&1 \
  || { cat "$work/log"; fail "The assemblies with the seeded bugs did not compile."; }
cp -R tests/Verification/bin/Debug/net11.0 "$work/paxos" || fail "The campaign is not built."

# Sets "violation" to the line of the lowest seed that fails, if there is one. Fails and sets "problem" if the campaign gives no verdict.
campaign() { # BUG SEED RUNS
  local status
  # The assemblies without a bug are optimized, and they remove the previous bug.
  { cp "$work"/right/Paxos.{Protocol,Actors,Coordination}.dll "$work/paxos/" && cp "$work/$1"/Paxos.*.dll "$work/paxos/" \
    && timeout --foreground "$hang" "$work/paxos/Paxos.Verification" torture --whole-nodes --seed "$2" --runs "$3"; } >"$work/log" 2>&1
  status=$?
  violation=$(grep -m 1 '^seed ' "$work/log")
  [ "$status" -le 1 ] && grep -q ' runs, seeds ' "$work/log" && return
  problem="The campaign from seed $2 hung or crashed, with exit code $status: $(tail -n 5 "$work/log")"
  return 1
}

# Sets "finding" and "seed" for the lowest seed that breaks the bug's invariant. Fails if there is none, or if there is a "problem".
search() { # BUG INVARIANT SEED RUNS
  local next=$3 end=$(($3 + $4)) runs
  while [ "$next" -lt "$end" ]; do
    runs=$((end - next < runs_per_process ? end - next : runs_per_process))
    campaign "$1" "$next" "$runs" || return
    [ -n "$violation" ] || { next=$((next + runs)); continue; }
    finding=$violation seed=$(cut -d' ' -f2 <<<"$violation")
    campaign right "$seed" 1 || return
    [ -z "$violation" ] || { problem="This run fails without a seeded bug too: $violation"; return 1; }
    [[ $finding != *"$2 is broken"* ]] || return 0
    # A bug may break another invariant first.
    next=$((seed + 1))
  done
  return 1
}

# Succeeds if the campaign finds the bug, and says how.
check() { # FILE BUG
  local invariant
  invariant=$(sed -n 's/^Breaks: //p' "$1") problem=''
  if ! search "$2" "$invariant" "$first" "$budget"; then
    echo "NOT FOUND: $2: ${problem:-$budget runs from seed $first did not break $invariant.}"
    return 1
  fi
  echo "found: $2, in $((seed - first + 1)) of $budget runs: ${finding:0:300}"
}

passed=0 failed=0
for file in tests/Mutation/SeededBugs/*.bug; do
  grep -q '^Campaign: ' "$file" || continue
  bug=$(basename "$file" .bug)
  for start in "${@:-}"; do
    [[ $bug == "$start"* ]] || continue
    if check "$file" "$bug"; then passed=$((passed + 1)); else failed=$((failed + 1)); fi
    break
  done
done
[ $((passed + failed)) -gt 0 ] || fail "No bug with this name is for the campaign."
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
