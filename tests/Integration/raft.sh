#!/usr/bin/env bash
# Runs the specs of the actors, and the tests with real processes, with Raft in place of Multi-Paxos. Specs that depend on the messages, the
# journal or the behavior of Multi-Paxos have the trait Protocol=paxos, and are left out.
# usage: [NO_BUILD=1] raft.sh [--specs | --processes] [FILTER]
#   --specs, --processes  only one of the two parts
#   FILTER                a filter of 'dotnet test', such as MembersSpec
#   NO_BUILD              the solution is built already
cd "$(dirname "$0")/../.." || exit 1
export PAXOS_PROTOCOL=raft
part=''
case ${1:-} in --specs | --processes) part=$1; shift ;; esac
filter="Protocol!=paxos${1:+&$1}"
bad=0
[ "$part" = --processes ] || dotnet test tests/Integration/Paxos.Actors.Tests ${NO_BUILD:+--no-build} --filter "$filter" || bad=1
[ "$part" = --specs ] || dotnet test tests/System/Paxos.Node.Tests ${NO_BUILD:+--no-build} --filter "FullyQualifiedName~Processes&$filter" || bad=1
exit $bad
