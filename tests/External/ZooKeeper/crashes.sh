#!/usr/bin/env bash
# Kills each of three nodes in turn with kill -9 while clients hold sessions, locks, ephemeral nodes and watches, and judges what they see.
# usage: crashes.sh [SECONDS=60]
set -euo pipefail
cd "$(dirname "$0")"
export PYTHONDONTWRITEBYTECODE=1
exec ./nodes.sh with 3 /usr/bin/python3 crashes.py "${1:-60}"
