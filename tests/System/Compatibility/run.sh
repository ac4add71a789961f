#!/usr/bin/env bash
# The compatibility gate, see docs/internals/compatibility-gate.md. Run dotnet build first.
# usage: tests/System/Compatibility/run.sh [--api-only | --older-apis]
#   --api-only    leaves out the tests with the trait Gate=compatibility
#   --older-apis  only compares the packages with the releases before the last one
# The last line is "N passed, N failed".
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1

passed=0 failed=0
pass() { echo "ok    $1"; passed=$((passed + 1)); }
fail() { echo "FAIL  $1"; failed=$((failed + 1)); }
finish() { echo "$passed passed, $failed failed"; exit $((failed > 0)); }
abort() { fail "$1"; finish; }

[[ $# -eq 0 || $* = --api-only || $* = --older-apis ]] || abort "usage: tests/System/Compatibility/run.sh [--api-only | --older-apis]"
command -v dotnet >/dev/null || abort "The .NET SDK is missing. Install the version in global.json."
command -v jq >/dev/null || { apt-get update -qq && apt-get install -y -qq --no-install-recommends jq >/dev/null; } || abort "jq is missing."

# Not with dotnet tool restore, which would download all other tools too.
version=$(jq -r '.tools["microsoft.dotnet.apicompat.tool"].version' .config/dotnet-tools.json)
tools=obj/apicompat/$version
[ -e "$tools/apicompat" ] || dotnet tool install Microsoft.DotNet.ApiCompat.Tool --version "$version" --tool-path "$tools" >/dev/null \
  || abort "ApiCompat $version cannot be installed."
runtime=$(dotnet --list-runtimes | sed -n 's/^Microsoft.NETCore.App \(.*\) \[\(.*\)\]$/\2\/\1/p' | tail -1)

# Each of these functions reads the result of a project's restore.
query() { jq -r -L tests/System/Compatibility "include \"assets\"; $1" "$2/obj/project.assets.json"; }
# ApiCompat follows forwarded types and base types into these assemblies.
references() { { dirname "$2"; query assemblies "$1"; echo "$runtime"; } | paste -sd,; }

declare -A projects
for project in src/Paxos.*/; do
  [ -e "$project/obj/project.assets.json" ] || abort "$project is not built. Run dotnet build."
  projects[$(query id "$project")]=${project%/}
done

check() { # ID PROJECT-OF-THE-RELEASE
  local id="$1 of $commit" old=$2 new=${projects[$1]:-} properties lost library assembly output
  [ -n "$new" ] || { fail "$id: the package is gone. No project in src has this PackageId."; return; }
  properties=$(dotnet msbuild "$new" -getProperty:IsPackable,TargetPath) || { fail "$id: MSBuild cannot read $new. $properties"; return; }
  [ "$(jq -r .Properties.IsPackable <<<"$properties")" = true ] || { fail "$id: the package is gone. $new is not packable."; return; }
  # The package of the program has no API and no dependencies.
  if grep -q PackAsTool "$old"/*.csproj; then
    pass "$id: the package exists"
    return
  fi

  lost=$(comm -23 <(query dependencies "$old" | sort) <(query all_dependencies "$new" | sort) | paste -sd' ')
  if [ -z "$lost" ]; then pass "$id: no dependency is gone"; else fail "$id: apps do not get these packages with it any more: $lost"; fi

  library=$(compgen -G "$old/bin/Debug/*/$1.dll")
  assembly=$(jq -r .Properties.TargetPath <<<"$properties")
  [ -e "$assembly" ] || { fail "$id: $assembly is missing. Run dotnet build."; return; }
  if output=$("$tools/apicompat" --left "$library" --right "$assembly" --enable-rule-cannot-change-parameter-name \
    --left-assembly-references "$(references "$old" "$library")" --right-assembly-references "$(references "$new" "$assembly")" 2>&1); then
    pass "$id: ApiCompat finds no break"
  else
    fail "$id: ApiCompat finds breaks:"
    echo "${output//"$PWD/"/}"
  fi
}

commits=$(cut -c1-7 tests/System/Compatibility/release)
if [ "$*" = --older-apis ]; then
  # A folder without commands.txt has only data. Apps of aca5d01 must be recompiled, so ReleasedAppTests checks that release.
  commits=$(printf '%s\n' tests/System/Compatibility/releases/*/commands.txt | cut -d/ -f5 | grep -vx -e aca5d01 -e "$commits")
fi
for commit in $commits; do
  release=$(tests/System/Compatibility/build.sh "$commit") || abort "The release $commit cannot be built."
  checked=$((passed + failed))
  while read -r project; do
    project=$release/$(dirname "$project")
    check "$(query id "$project")" "$project" </dev/null
  done < <(grep -o 'src/.*\.csproj' "$release/packages.slnx")
  [ $((passed + failed)) -gt "$checked" ] || abort "The release $commit has no packages. Delete $release, and try again."
done
[ $# -eq 0 ] || finish

log=$(mktemp)
trap 'rm -f "$log"' EXIT
dotnet test tests/System/Paxos.Node.Tests --no-build --filter Gate=compatibility 2>&1 | tee "$log"
status=${PIPESTATUS[0]}
count() { grep -E '^(Passed|Failed)!' "$log" | grep -oE "$1: +[0-9]+" | awk '{ n += $2 } END { print n + 0 }'; }
passed=$((passed + $(count Passed))) failed=$((failed + $(count Failed)))
if [ "$(count Failed)" -eq 0 ] && { [ "$status" -ne 0 ] || [ "$(count Passed)" -eq 0 ]; }; then
  fail "The tests did not run to their end. Run dotnet build, and see the output above."
fi
finish
