#!/usr/bin/env bash
# Runs the configuration for nginx of docs/reference/http-api.md in front of a node, and loses answers between the two.
# usage: [PAXOS=PROGRAM] [NGINX=PROGRAM] [PORT=22400] run.sh    Needs Debian's nginx, and four ports.
# The last line is "N passed, N failed".
set -euo pipefail
cd "$(dirname "$0")/../../.."
[[ -n ${PAXOS:-} ]] || dotnet build src/Paxos.Node --nologo -v q
PYTHONPATH=tests/External PYTHONDONTWRITEBYTECODE=1 python3 tests/External/Proxy/repeats.py \
  "${PAXOS:-src/Paxos.Node/bin/Debug/net11.0/paxos}" "${NGINX:-/usr/sbin/nginx}" "${PORT:-22400}"
