# shellcheck shell=bash disable=SC2154,SC2034,SC2004 # cluster.sh defines the variables, and reads the associative array pids.
# Builds, starts and measures three nodes of DotNext.Net.Cluster, with its TCP transport. compare sources this file.
# DotNext takes writes only on its leader, so all callers run inside that process.
dotnext_version=6.12.2
dotnext_folder=$work/dotnext-build

build_dotnext() {
  dotnet new web --no-restore --no-update-check --force -n node -o "$dotnext_folder" || return
  dotnet add "$dotnext_folder" package DotNext.Net.Cluster --version $dotnext_version || return
  add_recipe "$dotnext_folder/node.csproj" || return
  cp "$here/peers/DotNextNode.cs" "$dotnext_folder/Program.cs"
  dotnet publish "$dotnext_folder" --nologo -v q -o "$dotnext_folder/bin/out"
}

have_dotnext() {
  build_dotnext >"$work/dotnext-build.log" 2>&1 && return
  tail -5 "$work/dotnext-build.log" >&2
  does_not_compile "DotNext: its package could not be restored, or DotNextNode.cs does not compile."
}

version_dotnext() { echo "DotNext.Net.Cluster $dotnext_version"; }

dotnext_leader() { # prints its URL, or fails after two minutes
  local id deadline=$((SECONDS + 120))
  while ((SECONDS < deadline)); do
    for id in "${ids[@]}"; do
      if curl -sf -o /dev/null "$(http "$id")/leads"; then http "$id"; return; fi
    done
    sleep 0.2
  done
  tail -5 "$work/${ids[0]}.log" >&2
  return 1
}

start_dotnext() {
  local id addresses
  addresses=$(members | sed 's/[^,=]*=//g')
  for id in "${ids[@]}"; do
    env -C "$dotnext_folder" dotnet bin/out/node.dll --data "$work/$id" --self "$(remoting "$id")" --members "$addresses" \
      --urls "$(http "$id")" >"$work/$id.log" 2>&1 &
    pids[$id]=$!
  done
  dotnext_leader >/dev/null
}

bench_dotnext() { exec python3 "$here/app/load.py" "$@" "$(dotnext_leader)"; }
