#!/usr/bin/env bash
# Builds Client.cs against the libraries of the last release, once, and prints the path of the program.
# usage: tests/System/Compatibility/client.sh
set -euo pipefail
cd "$(dirname "$0")/../../.."

release=$(tests/System/Compatibility/build.sh)
folder=$release-client

# The copy is written last, so an interrupted build is never used.
if ! cmp -s tests/System/Compatibility/Client.cs "$folder/built"; then
  rm -rf "$folder"
  mkdir -p "$folder"
  # Without this, MSBuild would use the file of the checkout around the folder.
  echo '<Project />' >"$folder/Directory.Build.props"
  cat >"$folder/client.csproj" <<PROJECT
<Project Sdk="Microsoft.NET.Sdk.Web">
  <PropertyGroup>
    <TargetFramework>net10.0</TargetFramework>
    <RollForward>Major</RollForward>
    <ImplicitUsings>enable</ImplicitUsings>
    <Nullable>enable</Nullable>
    <InvariantGlobalization>true</InvariantGlobalization>
  </PropertyGroup>
  <ItemGroup>
    <Compile Include="$PWD/tests/System/Compatibility/Client.cs" />
    <Reference Include="$release/src/Paxos.Node/bin/Debug/net10.0/*.dll" Exclude="$release/src/Paxos.Node/bin/Debug/net10.0/paxos.dll" />
  </ItemGroup>
</Project>
PROJECT
  dotnet build "$folder" -o "$folder/out" --nologo -v q -nodeReuse:false -p:RunAnalyzers=false >&2
  cp tests/System/Compatibility/Client.cs "$folder/built"
fi
echo "$folder/out/client.dll"
