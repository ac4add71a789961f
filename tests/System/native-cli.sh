#!/usr/bin/env bash
# Publishes paxosctl, and runs the tests of the CLI with that file in place of paxos. Needs a built solution and a C toolchain.
# usage: native-cli.sh [FILTER]
set -euo pipefail
cd "$(dirname "$0")/../.."
out=src/Paxos.Ctl/bin/native
rm -rf "$out"
dotnet publish src/Paxos.Ctl -o "$out" -v q --nologo -warnaserror -p:IlcGenerateMapFile=true

fail() { echo "$1" >&2; exit 1; }
[ "$(ls "$out")" = paxosctl ] || fail "The program is not one file: $(ls "$out")"
# The map lists each compiled method.
map=$(find src/Paxos.Ctl/obj/Release -name paxosctl.map.xml)
grep -q '<MethodCode Name="Paxos_Cli_' "$map" || fail "The map has another format."
if grep '<MethodCode Name="Akka_' "$map" >&2; then fail "A command reaches this code of Akka."; fi

commands='CommandTests|Cli.|ClusterOptionTests|HungEndpointTests|ScriptedWatchTests|DataRoutesTests|LockHttpTests'
processes='Processes.LockTests|Processes.UserTests|Processes.TlsTests|Processes.BackupTests|Processes.MembersTests|HttpsTests'
NATIVE_CLI=$PWD/$out/paxosctl dotnet test tests/System/Paxos.Node.Tests --no-build --filter "${1:-Tier!=nightly&($commands|$processes)}"
