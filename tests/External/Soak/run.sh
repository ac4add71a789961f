#!/usr/bin/env bash
# Runs three nodes with a small heap and many groups under every kind of call, with slow clients, a full quota and kill -9.
# Fails if a node runs out of memory, exits or does not become ready, or if an acknowledged write is lost. All traffic stays on loopback.
# usage: [PAXOS=COMMAND] [PORT=21100] tests/External/Soak/run.sh [SECONDS=240] [HEAPS=3]
#   SECONDS  the least duration of the load. On a slow machine it goes on until everything has happened
#   HEAPS    the least amount of acknowledged data, in multiples of the heap
#   PAXOS    the command to run. Default: build and run the program of this repository
#   PORT     the first of nine ports
# Needs Linux and python3. The last line is "N passed, N failed".
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1

fail() { echo "$1"; echo "0 passed, 1 failed"; exit 1; }

seconds=${1:-240} heaps=${2:-3} port=${PORT:-21100}
[[ $# -le 2 && "$seconds $heaps $port" =~ ^[0-9]+\ [0-9]+\ [0-9]+$ ]] || fail "usage: [PAXOS=COMMAND] [PORT=N] $0 [SECONDS] [HEAPS]"
command -v python3 >/dev/null || fail "python3 is missing."
if [[ -n ${PAXOS:-} ]]; then
  read -ra paxos <<<"$PAXOS"
else
  dotnet build --nologo -v q src/Paxos.Node || fail "The build failed."
  paxos=(src/Paxos.Node/bin/Debug/net11.0/paxos)
fi
command -v "${paxos[0]}" >/dev/null || fail "PAXOS is '${paxos[0]}', which is not a program."
export PYTHONPATH=tests/External:tests/External/ZooKeeper
exec python3 -B -u tests/External/Soak/soak.py "$seconds" "$heaps" "$port" "${paxos[@]}"
