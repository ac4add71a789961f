#!/usr/bin/env bash
# Runs mutation tests of Paxos.Protocol with Stryker, see tests/Mutation/Stryker/README.md. Each part takes about half an hour.
# usage: run.sh [--quick] [PART...]
#        run.sh --again REPORT...
#   PART     a folder or file in src/Paxos.Protocol, such as SingleDecree or MultiPaxos/Acceptor.cs. "." stands for the files
#            at the top. Default: all parts.
#   --quick  skips the slow tests. Use --again for the mutants that only these tests detect.
#   --again  runs all tests, but only for the lines with survivors or timeouts in the reports. The score includes the old reports.
# Exits with 1 if the score is below 95 %. score.py can combine the reports in TestResults.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
source=$root/src/Paxos.Protocol

fail() {
  echo "$(basename "$0"): $1" >&2
  exit 2
}

files() { # PART: prints its files, relative to the project folder
  local part=${1%/}
  if [[ $part == . ]]; then (cd "$source" && printf '%s\n' *.cs)
  elif [[ -d $source/$part ]]; then (cd "$source" && find "$part" -name '*.cs' | sort)
  elif [[ -f $source/$part ]]; then echo "$part"
  else fail "src/Paxos.Protocol/$part does not exist."; fi
}

mutate() { # NAME PATTERN...
  local out=$here/TestResults/$1 pattern patterns=()
  for pattern in "${@:2}"; do patterns+=(--mutate "$pattern"); done
  rm -rf "$out"
  printf '\n== %s, %s UTC, load %s\n' "$1" "$(date -u '+%F %R')" "$(cut -d' ' -f1 /proc/loadavg)"
  # In the solution folder, Stryker would use the whole solution.
  (cd "$here" && PAXOS_STRYKER=1 nice -n 19 dotnet dotnet-stryker --config-file "$config" --skip-version-check --output "$out" \
    "${patterns[@]}")
  git -C "$root" log -1 --format='%h %cs' >"$out/commit"
  reports+=("$out/reports/mutation-report.json")
}

command -v python3 >/dev/null || fail "python3 is missing."
reports=()
config=stryker-config.json
if [[ ${1:-} == --quick ]]; then
  shift
  [[ ${1:-} != --again ]] || fail "--quick and --again cannot be combined, because --again runs all tests."
  config=TestResults/quick.json
  mkdir -p "$here/TestResults"
  python3 - "$here/stryker-config.json" >"$here/$config" <<'EOF'
import json, sys
config = json.load(open(sys.argv[1], encoding="utf-8"))
slow = ("FuzzTests", "FormationWalkTests", "HistoryTests", "A_replica_restored_at_any_point")
config["stryker-config"]["test-case-filter"] = "&".join(f"FullyQualifiedName!~{name}" for name in slow)
json.dump(config, sys.stdout, indent=2)
EOF
fi
if [[ ${1:-} == --again ]]; then
  reports=("${@:2}")
  ((${#reports[@]})) || fail "--again needs at least one report."
  survivors=$(python3 "$here/score.py" --survivors "${reports[@]}")
  [[ -n $survivors ]] || fail "The reports have no survivors."
  mapfile -t patterns <<<"$survivors"
  (cd "$here" && dotnet tool restore)
  mutate "again-$(date -u +%H%M%S)" "${patterns[@]}"
else
  parts=("$@")
  ((${#parts[@]})) || parts=(SingleDecree MultiPaxos Log Membership Groups Registers .)
  for part in "${parts[@]}"; do files "$part" >/dev/null; done
  (cd "$here" && dotnet tool restore)
  for part in "${parts[@]}"; do
    name=${part%/} name=${name//\//-} name=${name%.cs}
    [[ $name != . ]] || name=top
    mapfile -t patterns < <(files "$part" | sed 's,^,**/,')
    mutate "$name" "${patterns[@]}"
  done
fi
python3 "$here/score.py" --at-least 95 "${reports[@]}"
