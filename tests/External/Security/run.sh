#!/usr/bin/env bash
# Attacks a cluster of three nodes with TLS and users, and prints the result of each attempt. Exits with 1 if one succeeds.
# It needs python3 and openssl, and takes about two minutes. All traffic stays on this machine.
# usage: tests/External/Security/run.sh
# Environment: PAXOS  the command to run; default: build and run the program of this repository
set -euo pipefail
cd "$(dirname "$0")/../../.."
{ command -v python3 && command -v openssl; } >/dev/null \
  || { apt-get update -qq && apt-get install -y -qq --no-install-recommends python3 openssl >/dev/null; }
if [[ -n ${PAXOS:-} ]]; then
  read -ra paxos <<<"$PAXOS"
else
  dotnet build --nologo -v q src/Paxos.Node >&2
  paxos=(src/Paxos.Node/bin/Debug/net11.0/paxos)
fi
# The floods open more connections than the usual limit permits.
ulimit -n "$(ulimit -Hn)" 2>/dev/null || true
PYTHONPATH=tests/External PYTHONDONTWRITEBYTECODE=1 python3 -W ignore::DeprecationWarning tests/External/Security/attempts.py "${paxos[@]}"
