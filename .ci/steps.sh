# shellcheck shell=bash
# Runs the steps of a tier and adds up their results. Source this file in the root of the repository.

export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 DOTNET_CLI_UI_LANGUAGE=en PYTHONDONTWRITEBYTECODE=1
# The steps start hundreds of short .NET processes, including the compilers. tests/tests.runsettings explains these two settings.
export DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0
steps=$(mktemp -d) || exit 1
# The process ids of the functions that run in the background, by name.
declare -A background=()

# timeout gives each step a process group of its own, so Ctrl-C does not reach it.
clean_up() {
  local running
  for running in "${background[@]}"; do kill "$running" 2>/dev/null; done
  for running in "$steps"/running-*; do [[ ! -e $running ]] || kill "${running##*-}" 2>/dev/null; done
  rm -rf "$steps"
}
trap clean_up EXIT
: >"$steps/results"
: >"$steps/failures"

# Prints the numbers of passed and failed tests in the output of a step. A step that counts nothing itself is one test.
count() { # OUTPUT STATUS
  local last
  last=$(tail -1 "$1")
  if [[ $last =~ ^([0-9]+)\ passed,\ ([0-9]+)\ failed ]]; then
    echo "${BASH_REMATCH[1]} ${BASH_REMATCH[2]}"
  elif grep -qE '^(Test run for|Passed!|Failed!) ' "$1"; then
    awk '/^(Passed|Failed)! / { failed += $4; passed += $6 } END { print passed + 0, failed + 0 }' "$1"
  else
    echo "$(($2 == 0)) $(($2 != 0))"
  fi
}

# Runs a command, prints its output, and records its result. Returns 1 if it has failed, hung, or run no test.
# With 0 minutes, the command has no time limit, and must detect a hang itself.
step() { # NAME MINUTES COMMAND...
  local name=$1 minutes=$2 began=$SECONDS output pid status passed failed why=''
  shift 2
  output=$(mktemp "$steps/output-XXXXXX")
  printf '\n===== %s: %s\n' "$name" "$*"
  # Through a file, because a process that the step leaves behind would keep a pipe open.
  timeout --kill-after=30 "${minutes}m" "$@" >"$output" 2>&1 </dev/null &
  pid=$!
  : >"$steps/running-$pid"
  tail --pid="$pid" -s 0.2 -n +1 -f "$output"
  wait "$pid"
  status=$?
  rm -f "$steps/running-$pid"
  read -r passed failed < <(count "$output" "$status")
  if ((status == 124 || status == 137)); then why="it was killed, or took longer than $minutes minutes"
  elif ((status != 0)); then why="its exit code is $status"
  elif ((failed > 0)); then why="it has failed tests"
  elif ((passed == 0)); then why="it ran no test"; fi
  if [[ -n $why ]]; then
    # A test host that crashes reports no failed test.
    ((failed > 0)) || failed=1
    { echo "$name failed, because $why."; grep -E '^( +Failed .* \[|FAILED|NOT FOUND)' "$output" | head -20; } >>"$steps/failures"
  fi
  [[ ! $(tail -1 "$output") =~ ,\ ([0-9]+\ skipped)$ ]] || name+=" (${BASH_REMATCH[1]})"
  printf '%6d %6d %7d  %s\n' "$passed" "$failed" $((SECONDS - began)) "$name" >>"$steps/results"
  [[ -z $why ]]
}

# Runs a function with steps beside the following ones. Only for steps whose verdict does not depend on time.
# By default it has the lowest priority, and gets the CPU time in which the other steps wait. Steps that start nodes need the niceness 0.
in_background() { # FUNCTION [NICENESS=19]
  { renice -n "${2:-19}" -p "$BASHPID" >/dev/null; "$1"; : >"$steps/ended-$1"; } >"$steps/background-$1" 2>&1 &
  background[$1]=$!
}

await_background() { # FUNCTION
  wait "${background[$1]}"
  unset "background[$1]"
  cat "$steps/background-$1"
  [[ -e $steps/ended-$1 ]] || step "the steps of $1 ran to their end" 1 false
}

# Prints a table of the steps and the line "N passed, N failed", and exits.
finish() {
  printf '\npassed failed seconds\n'
  cat "$steps/results" "$steps/failures"
  echo "Time: $((SECONDS / 60)) min $((SECONDS % 60)) s"
  awk '{ passed += $1; failed += $2 } END { printf "%d passed, %d failed\n", passed, failed; exit failed > 0 }' "$steps/results"
  exit
}
