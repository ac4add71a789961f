#!/usr/bin/env bash
# Runs test_server.py against the servers in $ZK. Arguments go to pytest.
#   ./nodes.sh with 3 ./server.sh
set -euo pipefail
cd "$(dirname "$0")"
export PYTHONDONTWRITEBYTECODE=1
exec /usr/bin/python3 -m pytest -p no:cacheprovider --timeout 300 -q -rfEs --tb=short "$@" test_server.py
