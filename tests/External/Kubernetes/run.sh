#!/usr/bin/env bash
# Validates docs/operations/deploy/kubernetes.yaml with a real kube-apiserver, runs its pods as processes, and tests rollout.sh.
# The processes get exactly the manifest's arguments, variables, user and mounts, as IPv4-only, IPv6-only and dual-stack pods.
# The rollouts use the real StatefulSet controller.
# usage: [NO_BUILD=1] run.sh
# Needs Linux with IPv6, root, iproute2, curl, openssl and python3. Installs Kubernetes and etcd with micromamba if they are missing.
# The last line is "N passed, N failed".
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
here=$PWD/tests/External/Kubernetes
PATH=$PWD/out/kubernetes/bin:$PATH

fail() { echo "$1"; echo "0 passed, 1 failed"; exit 1; }

[[ $EUID == 0 ]] || fail "This test needs root, for namespaces and mounts."
"$here/setup.sh" || fail "The programs of Kubernetes are missing."
[[ -n ${NO_BUILD:-} ]] || dotnet build src/Paxos.Node --nologo -v q || fail "The build failed."
work=$(mktemp -d) || exit 1
trap 'rm -rf "$work"' EXIT

# The app is not in the solution, so that no other build needs the client library of Kubernetes.
mkdir "$work/app"
cat >"$work/app/app.csproj" <<END
<Project Sdk="Microsoft.NET.Sdk.Web">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net11.0</TargetFramework>
    <ImplicitUsings>enable</ImplicitUsings>
  </PropertyGroup>
  <ItemGroup>
    <Compile Include="$here/App.cs" />
    <ProjectReference Include="$PWD/src/Paxos.Hosting/Paxos.Hosting.csproj" />
    <PackageReference Include="Akka.Discovery.KubernetesApi" Version="1.5.73" />
  </ItemGroup>
</Project>
END
dotnet build "$work/app" --nologo -v q >"$work/build.log" || { cat "$work/build.log"; fail "The app does not build."; }

# All mounts, links and processes end with these namespaces.
unshare --net --mount --pid --fork --mount-proc --kill-child python3 -B "$here/checks.py" "$work"
