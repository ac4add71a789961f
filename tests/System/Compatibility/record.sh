#!/usr/bin/env bash
# Lets an earlier commit write fixtures into tests/System/Compatibility/releases/COMMIT. See tests/System/Compatibility/README.md.
# usage: tests/System/Compatibility/record.sh COMMIT [STATE.PROTOCOL.JOURNAL...]
# Records the named clusters of three nodes. Without names, records the data directories and backups of single nodes, and the older copies.
set -euo pipefail
trap 'echo "record.sh: line $LINENO failed: $BASH_COMMAND" >&2' ERR
[ $# -ge 1 ] || { echo "usage: tests/System/Compatibility/record.sh COMMIT [STATE.PROTOCOL.JOURNAL...]" >&2; exit 2; }
cd "$(dirname "$0")/../../.."

release=$(tests/System/Compatibility/build.sh "$1")
tests=$PWD/tests/System/Paxos.Node.Tests
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

target=tests/System/Compatibility/releases/$(basename "$release")
here=$PWD/tests/System/Compatibility
support=$PWD/tests/Support
sources="$support/Ports/*.cs;$support/Programs/*.cs;$support/Paths/HoconPath.cs;$support/Paths/Folders.cs;$tests/Processes/Eventually.cs"
shared=(SampleApp SampleData) symbols='' items=''

# Compiles $sources and the $shared files of the tests with the release's test kit, and with its project $1.
build_recorder() {
  for name in "${shared[@]}"; do sources+=";$tests/Compatibility/$name.cs"; done
  mkdir -p "$release/recorder"
  cat >"$release/recorder/recorder.csproj" <<PROJECT
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <!-- The release shows its internal types to this assembly. Users have no public API. -->
    <AssemblyName>Paxos.Node.Tests</AssemblyName>
    <DefineConstants>$symbols</DefineConstants>
    <TreatWarningsAsErrors>false</TreatWarningsAsErrors>
    <GenerateDocumentationFile>false</GenerateDocumentationFile>
    <RestorePackagesWithLockFile>false</RestorePackagesWithLockFile>
  </PropertyGroup>
  <ItemGroup>
    <ProjectReference Include="../src/$1/$1.csproj" />
    <ProjectReference Include="../src/Paxos.TestKit/Paxos.TestKit.csproj" />
    <PackageReference Include="xunit" />
    <Using Include="Xunit;Paxos.Paths;Paxos.Ports;Paxos.Programs" />
    <Compile Include="$sources" />
    $items
  </ItemGroup>
</Project>
PROJECT
  dotnet build "$release/recorder" --no-dependencies --nologo -v q -p:RunAnalyzers=false -p:NuGetAudit=false
}
record() { dotnet "$release"/recorder/bin/Debug/*/Paxos.Node.Tests.dll "$@"; }
pack() { tar -C "$scratch" --sort=name --owner=0 --group=0 --numeric-owner -czf "$2" "$1" && rm -r "${scratch:?}/$1"; }
# A release with the constant Oldest has all rules up to 12, but no names for them.
has_rule() { grep -qs "$1" "$release/src/Paxos.Protocol/Log/LogRules.cs"; }

if [ $# -gt 1 ]; then
  sources+=";$here/ClusterRecorder.cs;$here/RecordedTraffic.cs;$here/RecordedJournals.cs"
  sources+=";$support/Postgres/PostgresServer.cs;$support/Postgres/PostgresJournal.cs"
  shared+=(SampleCluster)
  items='<PackageReference Include="Npgsql" /><Content Include="../hocon/postgres.conf" CopyToOutputDirectory="Always" />'
  if has_rule Newest; then symbols+=';RULES'; fi
  if has_rule 'DecisionsCanBeRetired\|Oldest'; then shared+=(SampleRules11) symbols+=';RULES11'; fi
  if grep -q MySqlConnector "$release/Directory.Packages.props"; then
    sources+=";$support/MariaDb/*.cs;$support/Paths/TemporaryDirectory.cs" symbols+=';MARIADB'
    items+='<PackageReference Include="MySqlConnector" />'
  fi
  build_recorder Paxos.Actors
  mkdir -p "$target/clusters"
  for cluster in "${@:2}"; do
    record "$cluster" "$scratch/cluster"
    pack cluster "$target/clusters/$cluster.tgz"
    echo "Recorded $target/clusters/$cluster.tgz."
  done
  exit
fi

sources+=";$here/Recorder.cs"
protocols=(paxos) journals=(journal sqlite-journal) clusters=()
if [ -d "$release/src/Paxos.ZooKeeper" ]; then
  shared+=(SampleServices SampleTree) protocols+=(raft) symbols=SERVICES
fi
if grep -q segment-journal "$release/src/Paxos.Actors/reference.conf"; then
  shared+=(SampleTransactions) journals+=(segment-journal) symbols+=';TRANSACTIONS'
fi
if has_rule 'TransactionsMayBeLong\|Oldest'; then
  shared+=(SampleRules9) symbols+=';RULES9'
fi
if has_rule 'DecisionsCanBeRetired\|Oldest'; then
  shared+=(SampleRules11) symbols+=';RULES11'
fi
if has_rule 'StoresHoldManyRanges\|Oldest'; then
  shared+=(SampleOldCopy) journals+=(outside) clusters+=(old-copy) symbols+=';RULES12'
fi
if grep -q own-table "$release/src/Paxos.Actors/reference.conf"; then
  shared+=(SamplePeerStores SampleKeptState) journals+=(own-table long-id) clusters+=(peer-stores kept-state) symbols+=';KEPT_STATES'
fi
if has_rule 'LastingKeys\|Oldest = 1[3-9]'; then
  # The other journals and the files about older copies have the formats of the release before.
  shared+=(SampleTills SampleRules13) journals=(sqlite-journal segment-journal) clusters=(rules-13) symbols+=';RULES13'
  [ -f "$release/src/Paxos.Actors/StateMachines/NoUndoAttribute.cs" ] || sources+=";$PWD/src/Paxos.Actors/StateMachines/NoUndoAttribute.cs"
fi
if has_rule 'Newest = 1[4-9]'; then
  # SQLite's files have the formats of the release before, and are ten times as large.
  shared+=(SampleRules14) journals=(segment-journal) clusters=(rules-14) symbols+=';RULES14'
fi
build_recorder Paxos.Node

recorded=$scratch/recorded
mkdir "$recorded"
for protocol in "${protocols[@]}"; do
  for journal in "${journals[@]}"; do
    # The choice of the table does not depend on the protocol.
    [[ $protocol.$journal != raft.own-table && $protocol.$journal != raft.long-id ]] || continue
    [[ $protocol.$journal != raft.sqlite-journal || $symbols != *RULES13* ]] || continue
    settings="paxos { protocol = $protocol, journal-plugin = \"paxos.$journal\" }"
    # A journal that a connection string names has the file journal-ends.
    [[ $journal = *journal ]] || settings="paxos.protocol = $protocol
      paxos.journal.connection-string = \"Data Source=$scratch/data/outside.db\""
    [[ $journal != own-table && $journal != long-id ]] || settings+=$'\npaxos.journal.own-table = on'
    # The name of a node's own table holds 45 characters of its id.
    [ "$journal" != long-id ] || settings+=$'\npaxos.node = paxos-0-of-a-stateful-set-with-a-very-long-name-in-a-namespace'
    # One fixture has many small segments, and the other one has segments of the default size.
    [ "$protocol.$journal" != raft.segment-journal ] || settings+=$'\npaxos.segment-journal.segment-bytes = 4096'
    # Only a cluster that began with log rules below 10 has the file assumed-settings. The fixtures of Raft begin with the newest rules.
    if [[ $protocol = paxos && $symbols = *RULES11* && $symbols != *RULES13* ]]; then
      record bootstrap "$scratch/data" "$settings"$'\npaxos.log.newest-rules = 9'
    fi
    [[ $symbols != *RULES11* ]] || record client "$scratch/data" "$settings" snapshot
    record snapshot "$scratch/data" "$settings"
    [[ $symbols != *RULES11* ]] || record client "$scratch/data" "$settings" journal
    record journal "$scratch/data" "$settings" "$recorded/$protocol.$journal"
    pack data "$recorded/$protocol.$journal.tar.gz"
  done
done
for cluster in "${clusters[@]}"; do
  record "$cluster" "$scratch/copies"
  pack copies "$recorded/$cluster.tgz"
done

mkdir -p "$target"
mv "$recorded"/* "$target"
echo "Recorded $target."
