#!/usr/bin/env bash
# Builds the program as docs/operations/cluster.md does, and prints its path.
. "$(dirname "$0")/common.sh"
cd "$(dirname "$0")/../../src/Paxos.Node"
dotnet publish -c Release --self-contained -o bin/self-contained -v q >&2
echo "$PWD/bin/self-contained/paxos"
