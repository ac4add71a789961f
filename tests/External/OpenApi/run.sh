#!/usr/bin/env bash
# Generates clients from a node's OpenAPI document with Kiota and NSwag, and runs them against that node.
# usage: [NO_BUILD=1] [PORT=21700] run.sh    Installs both generators from NuGet into out/tools.
# The last line is "N passed, N failed".
set -euo pipefail
cd "$(dirname "$0")/../../.."
root=$PWD tools=$PWD/out/tools/openapi port=${PORT:-21700}
# The generators may be built for an earlier .NET.
export DOTNET_ROLL_FORWARD=Major
url=http://127.0.0.1:$((port + 1))
[[ -n ${NO_BUILD:-} ]] || dotnet build src/Paxos.Node --nologo -v q
[[ -x $tools/kiota ]] || dotnet tool install Microsoft.OpenApi.Kiota --version 1.38.0 --tool-path "$tools"
[[ -x $tools/nswag ]] || dotnet tool install NSwag.ConsoleCore --version 14.8.0 --tool-path "$tools"

work=$(mktemp -d)
cd "$work"
"$root/src/Paxos.Node/bin/Debug/net11.0/paxos" node --id a --members "a=127.0.0.1:$port" --http "$url" --bootstrap --data data >node.log &
node=$!
trap 'kill "$node"; wait "$node"; rm -rf "$work"' EXIT
curl --noproxy '*' -sf --retry 120 --retry-delay 1 --retry-all-errors "$url/health/ready" || { cat node.log; exit 1; }
curl --noproxy '*' -sSf "$url/openapi.json" -o openapi.json

KIOTA_OFFLINE_ENABLED=true KIOTA_CLI_TELEMETRY_OPTOUT=true KIOTA_TUTORIAL_ENABLED=false \
  "$tools/kiota" generate -l CSharp -d openapi.json -n ByKiota -o app/kiota --log-level Error
"$tools/nswag" openapi2csclient /input:openapi.json /namespace:ByNSwag /classname:Client /output:app/NSwag.cs
cp "$root/tests/External/OpenApi/Clients.cs" app
cat >app/app.csproj <<END
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net11.0</TargetFramework>
    <ImplicitUsings>enable</ImplicitUsings>
  </PropertyGroup>
  <ItemGroup>
    <PackageReference Include="Microsoft.Kiota.Bundle" Version="2.1.2" />
    <PackageReference Include="Newtonsoft.Json" Version="13.0.4" />
  </ItemGroup>
</Project>
END
dotnet run --project app -p:RunAnalyzers=false -- "$url"
