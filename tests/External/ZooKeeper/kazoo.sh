#!/usr/bin/env bash
# Runs kazoo's own test suite against the three servers in $ZK (HOST:PORT,...). Arguments go to pytest.
#   ./nodes.sh with 3 ./kazoo.sh -k "test_lock or test_client"
set -euo pipefail
cd "$(dirname "$0")"
export PYTHONPATH=$PWD PYTHONDONTWRITEBYTECODE=1 ZOOKEEPER_VERSION=3.8.0
exec /usr/bin/python3 -m pytest -p kazoo_external -p no:cacheprovider --timeout 90 -q -rfEs --tb=line "$@" --pyargs kazoo.tests
