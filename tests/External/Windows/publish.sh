#!/usr/bin/env bash
# Publishes the program for Windows to out/windows, with its own .NET. It reuses the libraries of 'dotnet build'.
# usage: tests/External/Windows/publish.sh
set -euo pipefail
cd "$(dirname "$0")/../../.."
dotnet publish src/Paxos.Node -c Debug -r win-x64 --self-contained -o out/windows --nologo -v q \
  -p:PublishReadyToRun=false -p:BuildProjectReferences=false
