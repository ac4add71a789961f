#!/usr/bin/env bash
# Runs the specs of the actors with the journals in PostgreSQL, each node with a schema of its own. Specs that open the SQLite file of a
# journal have the trait Journal=file, and are left out. Needs Debian's package postgresql.
# usage: [NO_BUILD=1] postgres.sh [FILTER]
#   FILTER    a filter of 'dotnet test', such as MembersSpec
#   NO_BUILD  the solution is built already
cd "$(dirname "$0")/../.." || exit 1
PAXOS_JOURNAL=postgres exec dotnet test tests/Integration/Paxos.Actors.Tests ${NO_BUILD:+--no-build} --filter "Journal!=file${1:+&$1}"
