#!/usr/bin/env bash
# Runs the benchmarks in quick mode (QUICK=1), to prove that they work. Their figures are not measurements.
# usage: [PAXOS=COMMAND] [PAXOS_BENCH=COMMAND] [TIMEOUT=600] quick.sh [SCRIPT...]
#   SCRIPT       a script or project in this folder, such as budget.sh or Paxos.Bench. Default: all.
#   PAXOS        the command that runs paxos. Default: publish the program of this repository.
#   PAXOS_BENCH  the command that runs Paxos.Bench. Default: dotnet run.
#   TIMEOUT      the limit for each script in seconds
# Installs missing packages if it runs as root on Debian or Ubuntu.
# The last line is "N passed, N failed". ", N skipped" follows if this machine cannot run a script, or a part of one.
# shellcheck source-path=SCRIPTDIR
here=$(cd "$(dirname "$0")" && pwd)
. "$here/common.sh"
# shellcheck source=/dev/null
{ . "$here/peers/etcd.sh"; . "$here/peers/zookeeper.sh"; }
not_benchmarks=(publish.sh quick.sh table.py)
timeout_seconds=${TIMEOUT:-600}
passed=0 failed=() skipped=() running=''
work=$(mktemp -d)

# The summary is the last line even if the script ends early, because CI reads it.
summarize() {
  local code=$? line
  [[ -z $running ]] || { kill "$running" && wait "$running"; } || true
  rm -rf "$work"
  ((code == 0)) || failed+=("quick.sh ended early with exit code $code")
  echo
  for line in "${skipped[@]}"; do echo "Skipped: $line"; done
  for line in "${failed[@]}"; do echo "Failed: $line"; done
  line="$passed passed, ${#failed[@]} failed"
  ((${#skipped[@]} == 0)) || line+=", ${#skipped[@]} skipped"
  echo "$line"
  exit $((${#failed[@]} > 0))
}
trap summarize EXIT

# A file without a shebang is a library, unless it is executable.
benchmarks() {
  local path
  for path in "$here"/*; do
    [[ " ${not_benchmarks[*]} " != *" ${path##*/} "* ]] || continue
    if [[ -f $path/${path##*/}.csproj || (-f $path && (-x $path || $(head -c 2 "$path") == '#!')) ]]; then echo "${path##*/}"; fi
  done
}

install_packages() {
  [[ $EUID == 0 ]] && command -v apt-get >/dev/null || return 0
  { need curl python3 strace linux-perf iproute2 iptables && install_etcd && install_zookeeper; } \
    || fail "the packages could not be installed."
}

run() { # NAME
  local command=("$here/$1") began=$SECONDS code=0 reason verdict=FAILED problem=''
  if [[ $1 == Paxos.Bench && -n ${PAXOS_BENCH:-} ]]; then
    read -ra command <<<"$PAXOS_BENCH all"
  elif [[ -d $here/$1 ]]; then
    command=(dotnet run -c Release --project "$here/$1" -- all)
  fi
  printf '\n== %s\n' "$1"
  # In the background, so that this script can pass a signal on.
  timeout --kill-after 10 "$timeout_seconds" "${command[@]}" </dev/null >"$work/out" 2>"$work/err" &
  running=$!
  wait "$running" || code=$?
  running=''
  cat "$work/err" "$work/out"
  reason=$(awk 'sub(/^SKIPPED: /, "") && !seen[$0]++ { printf "%s%s", (n++ ? "; " : ""), $0 }' "$work/err" "$work/out")
  if ((code != 0 && SECONDS - began >= timeout_seconds)); then
    problem="timed out after $timeout_seconds s"
  elif [[ -n $reason ]] && ((code == 0 || code == 77)); then
    verdict=skipped
    skipped+=("$1: ${reason#"$1: "}")
  elif ((code != 0)); then
    problem="exit code $code: $(tail -1 "$work/err")"
  elif ! grep -q '[1-9]' "$work/out"; then
    problem="printed no figure"
  elif grep -qiwE 'nan|inf|infinity' "$work/out"; then
    problem="printed a figure that is not a number"
  else
    verdict=passed
    passed=$((passed + 1))
  fi
  [[ -z $problem ]] || failed+=("$1: $problem")
  echo "== $1: $verdict in $((SECONDS - began)) s"
}

mapfile -t all < <(benchmarks)
(($# > 0)) || set -- "${all[@]}"
for name in "$@"; do
  [[ " ${all[*]} " == *" $(basename "$name") "* ]] || fail "there is no benchmark '$name'. Use one of: ${all[*]}."
done
install_packages
PAXOS=${PAXOS:-$("$here/publish.sh")}
# The scripts share Go's build cache, because compiling etcd's client takes longer than a quick run.
export PAXOS QUICK=1 GOCACHE=${GOCACHE:-$work/go}
echo "The packages and the program were ready after $SECONDS s."
for name in "$@"; do run "$(basename "$name")"; done
