#!/usr/bin/env bash
# Runs the specs of the actors that have their journals in PostgreSQL, each node with a schema of its own. Needs Debian's package postgresql.
# usage: [NO_BUILD=1] postgres.sh [FILTER]
#   FILTER    a filter of 'dotnet test', such as PostgresJournalSpec
#   NO_BUILD  the solution is built already
cd "$(dirname "$0")/../.." || exit 1
exec dotnet test tests/Integration/Paxos.Actors.Tests ${NO_BUILD:+--no-build} --filter "FullyQualifiedName~Postgres${1:+&$1}"
