#!/usr/bin/env bash
# Runs the tests of MariaDB on MySQL. It installs conda-forge's mysql-server into out/mysql, and each test class starts a server of its own.
# usage: tests/Integration/mysql.sh    Needs micromamba. Run dotnet build first.
set -uo pipefail
cd "$(dirname "$0")/../.." || exit 1

export PAXOS_MYSQLD=$PWD/out/mysql/bin/mysqld
if [ ! -x "$PAXOS_MYSQLD" ]; then
  command -v micromamba >/dev/null || { echo "micromamba is missing. This script needs it to install MySQL." >&2; exit 1; }
  micromamba create --yes --quiet --prefix "$PWD/out/mysql" --channel conda-forge mysql-server || exit 1
fi
"$PAXOS_MYSQLD" --version || exit 1

status=0
dotnet test tests/Integration/Paxos.Actors.Tests --no-build --filter 'MariaDb|(JournalAnswersSpec&DisplayName~mariadb)' || status=1
dotnet test tests/System/Paxos.Node.Tests --no-build --filter 'Tests.Journals.&DisplayName~mariadb' || status=1
exit $status
