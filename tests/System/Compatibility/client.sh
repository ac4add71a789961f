#!/usr/bin/env bash
# Builds an app of this folder against the libraries of the last release, once, and prints the path of the program.
# usage: tests/System/Compatibility/client.sh [Client|Member] [FOLDER]    (with a folder: against the paxos.dll in it, and each time)
set -euo pipefail
cd "$(dirname "$0")/../../.."

release=$(tests/System/Compatibility/build.sh)
name=${1:-Client}
source=$PWD/tests/System/Compatibility/$name.cs
libraries=${2:-$release/src/Paxos.Node/bin/Debug/net11.0}
folder=$release-$name${2:+-upgraded}

# The copy is written last, so an interrupted build is never used.
if [ $# = 2 ] || ! cmp -s "$source" "$folder/built"; then
  rm -rf "$folder"
  mkdir -p "$folder"
  # Without this, MSBuild would use the file of the checkout around the folder.
  echo '<Project />' >"$folder/Directory.Build.props"
  cat >"$folder/client.csproj" <<PROJECT
<Project Sdk="Microsoft.NET.Sdk.Web">
  <PropertyGroup>
    <TargetFramework>net11.0</TargetFramework>
    <RollForward>Major</RollForward>
    <ImplicitUsings>enable</ImplicitUsings>
    <Nullable>enable</Nullable>
    <InvariantGlobalization>true</InvariantGlobalization>
  </PropertyGroup>
  <ItemGroup>
    <Compile Include="$source" />
    <Reference Include="$libraries/*.dll" Exclude="$libraries/paxos.dll;$libraries/*.Tests.dll" />
  </ItemGroup>
</Project>
PROJECT
  dotnet build "$folder" -o "$folder/out" --nologo -v q -nodeReuse:false -p:RunAnalyzers=false >&2
  # A member needs the native library of SQLite, and a list that names it.
  cp -r "$libraries/runtimes" "$folder/out"
  cp "$libraries/paxos.deps.json" "$folder/out/client.deps.json"
  cp "$source" "$folder/built"
fi
echo "$folder/out/client.dll"
