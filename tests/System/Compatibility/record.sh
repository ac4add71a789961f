#!/usr/bin/env bash
# Lets an earlier commit write data directories and backups.
# usage: tests/System/Compatibility/record.sh COMMIT
# Replaces the folder tests/System/Compatibility/releases/COMMIT. See tests/System/Compatibility/README.md.
set -euo pipefail
trap 'echo "record.sh: line $LINENO failed: $BASH_COMMAND" >&2' ERR
[ $# -eq 1 ] || { echo "usage: tests/System/Compatibility/record.sh COMMIT" >&2; exit 2; }
cd "$(dirname "$0")/../../.."

release=$(tests/System/Compatibility/build.sh "$1")
tests=$PWD/tests/System/Paxos.Node.Tests
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

support=$PWD/tests/Support
sources="$PWD/tests/System/Compatibility/Recorder.cs;$support/Ports/*.cs;$support/Programs/*.cs;$support/Paths/HoconPath.cs"
sources+=";$support/Paths/Folders.cs"
sources+=";$tests/Processes/Eventually.cs"
shared=(SampleApp SampleData) protocols=(paxos) journals=(journal sqlite-journal) clusters=() symbols=
if [ -d "$release/src/Paxos.ZooKeeper" ]; then
  shared+=(SampleServices SampleTree) protocols+=(raft) symbols=SERVICES
fi
if grep -q segment-journal "$release/src/Paxos.Actors/reference.conf"; then
  shared+=(SampleTransactions) journals+=(segment-journal) symbols+=';TRANSACTIONS'
fi
if grep -q TransactionsMayBeLong "$release/src/Paxos.Protocol/Log/LogRules.cs" 2>/dev/null; then
  shared+=(SampleRules9) symbols+=';RULES9'
fi
if grep -q DecisionsCanBeRetired "$release/src/Paxos.Protocol/Log/LogRules.cs" 2>/dev/null; then
  shared+=(SampleRules11) symbols+=';RULES11'
fi
if grep -q StoresHoldManyRanges "$release/src/Paxos.Protocol/Log/LogRules.cs" 2>/dev/null; then
  shared+=(SampleOldCopy) journals+=(outside) clusters+=(old-copy) symbols+=';RULES12'
fi
if grep -q own-table "$release/src/Paxos.Actors/reference.conf"; then
  shared+=(SamplePeerStores SampleKeptState) journals+=(own-table) clusters+=(peer-stores kept-state) symbols+=';KEPT_STATES'
fi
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
    <ProjectReference Include="../src/Paxos.Node/Paxos.Node.csproj" />
    <ProjectReference Include="../src/Paxos.TestKit/Paxos.TestKit.csproj" />
    <PackageReference Include="xunit" />
    <Using Include="Xunit;Paxos.Paths;Paxos.Ports;Paxos.Programs" />
    <Compile Include="$sources" />
  </ItemGroup>
</Project>
PROJECT
dotnet build "$release/recorder" --no-dependencies --nologo -v q -p:RunAnalyzers=false -p:NuGetAudit=false
record() { dotnet "$release"/recorder/bin/Debug/*/Paxos.Node.Tests.dll "$@"; }

recorded=$scratch/recorded
mkdir "$recorded"
for protocol in "${protocols[@]}"; do
  for journal in "${journals[@]}"; do
    # The choice of the table does not depend on the protocol.
    [ "$protocol.$journal" != raft.own-table ] || continue
    settings="paxos { protocol = $protocol, journal-plugin = \"paxos.$journal\" }"
    # A journal that a connection string names has the file journal-ends.
    [[ $journal != outside && $journal != own-table ]] || settings="paxos.protocol = $protocol
      paxos.journal.connection-string = \"Data Source=$scratch/data/outside.db\""
    [ "$journal" != own-table ] || settings+=$'\npaxos.journal.own-table = on'
    # One fixture has many small segments, and the other one has segments of the default size.
    [ "$protocol.$journal" != raft.segment-journal ] || settings+=$'\npaxos.segment-journal.segment-bytes = 4096'
    # Only a cluster that began with log rules below 10 has the file assumed-settings. The fixtures of Raft begin with the newest rules.
    [[ $protocol != paxos || $symbols != *RULES11* ]] || record bootstrap "$scratch/data" "$settings"$'\npaxos.log.newest-rules = 9'
    [[ $symbols != *RULES11* ]] || record client "$scratch/data" "$settings" snapshot
    record snapshot "$scratch/data" "$settings"
    [[ $symbols != *RULES11* ]] || record client "$scratch/data" "$settings" journal
    record journal "$scratch/data" "$settings" "$recorded/$protocol.$journal"
    tar -C "$scratch" --sort=name --owner=0 --group=0 --numeric-owner -czf "$recorded/$protocol.$journal.tar.gz" data
    rm -r "$scratch/data"
  done
done
for cluster in "${clusters[@]}"; do
  record "$cluster" "$scratch/copies"
  tar -C "$scratch" --sort=name --owner=0 --group=0 --numeric-owner -czf "$recorded/$cluster.tgz" copies
  rm -r "$scratch/copies"
done

target=tests/System/Compatibility/releases/$(basename "$release")
rm -rf "$target"
mkdir -p "$(dirname "$target")"
mv "$recorded" "$target"
echo "Recorded $target."
