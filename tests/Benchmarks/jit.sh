#!/usr/bin/env bash
# Compares settings of the JIT compiler: the start of a cluster, its first writes, and its speed after it has settled.
# Only one cluster runs at a time, because a young process keeps compiling even while it is idle.
# usage: [OTHER=COMMAND] [OTHER_APP=DIRECTORY] [QUICK=1] jit.sh [ROUNDS=3] [VARIANT...]
#   VARIANT: a program, and then environment variables that override its settings, such as node,DOTNET_TieredPGO=1. The programs are
#     node             `paxos node`. Its first writes arrive over HTTP
#     app              the README's app (see app/app.sh)
#     app-precompiled  the same with ReadyToRun
#     node-other       the build of paxos that OTHER names
#     app-other        the app in OTHER_APP, which app/app.sh of another commit has built
# shellcheck disable=SC2317 # cluster.sh calls run_at.
. "$(dirname "$0")/cluster.sh"
. "$here/app/app.sh"
require python3 python3
rounds=$(number "${1:-$(sized 3 1)}" ROUNDS)
variants=("${@:2}")
((${#variants[@]} > 0)) || ! is_quick || variants=(app node)
((${#variants[@]} > 0)) || variants=(
  app "app,DOTNET_TieredPGO=0" "app,DOTNET_TieredPGO=0,DOTNET_TC_QuickJit=0" app-precompiled
  "node,DOTNET_TieredPGO=1,DOTNET_TC_QuickJit=1" "node,DOTNET_TC_QuickJit=1" "node,DOTNET_TieredCompilation=0" node
)
ready_to_run='<PropertyGroup><PublishReadyToRun>true</PublishReadyToRun></PropertyGroup>
<ItemGroup><PublishReadyToRunExclude Include="LanguageExt.Core.dll" /></ItemGroup>'
this_build=("${paxos[@]}")
this_app=$app_folder
declare -A figures=()

choose() { # VARIANT
  IFS=, read -ra variables <<<"$1"
  program=${variables[0]}
  variables=("${variables[@]:1}")
  paxos=("${this_build[@]}")
  app_folder=$this_app
  case $program in
    node) ;;
    node-other) read -ra paxos <<<"${OTHER:?node-other needs OTHER}" ;;
    app) have_app ;;
    app-precompiled) app_folder+=-precompiled && RECIPE=$ready_to_run have_app ;;
    app-other) app_folder=${OTHER_APP:?app-other needs OTHER_APP} ;;
    *) fail "there is no program '$program'." ;;
  esac
}

run_at() { exec env "${variables[@]}" "${@:2}"; }

# One client measures all builds of the node.
writes() { # CALLERS TOTAL: prints the writes per second, and p50 and p99 in ms
  if [[ $program == app* ]]; then
    (bench_app write "$1" "$(operations "$2")")
  else
    "${this_build[@]}" bench --op write --clients "$1" --size 256 --total "$(operations "$2")" --endpoints "$(endpoints "${ids[@]}")"
  fi | sed -E 's/.*: ([0-9.]+) op\/s  p50 ([0-9.]+)  p99 ([0-9.]+) .*/\1 \2 \3/'
}

# Not `paxos bench`, whose own compiler would compete with those of the nodes.
first_writes_over_http() { # prints p50 and p99 in ms
  local id
  for id in "${ids[@]}"; do
    curl -sSf --fail-early -X PUT --data-binary "$(printf '%0256d' 0)" -w '\ntook %{time_total}\n' \
      "$(http "$id")/v1/registers/k[1-$(sized 500 20)]"
  done | sed -n 's/^took //p' | sort -n | awk '{ ms[NR] = $1 * 1000 } END { print ms[int(NR * 0.5)], ms[int(NR * 0.99)] }'
}

measure() { # VARIANT
  local id began start young busy settled
  choose "$1"
  began=$(now_ms)
  if [[ $program == app* ]]; then start_app_with Segments "${variables[@]}"; else start_all; fi
  start=$(seconds $(($(now_ms) - began)))
  if [[ $program == app* ]]; then young=$(writes 1 1500 | cut -d' ' -f2,3); else young=$(first_writes_over_http); fi
  writes 256 300000 >/dev/null
  busy=$(writes 256 150000 | cut -d' ' -f1)
  writes 1 3000 >/dev/null
  settled=$(writes 1 1500 | cut -d' ' -f2)
  for id in "${ids[@]}"; do kill_hard "$id"; done
  rm -rf "${work:?}"/{a,b,c,lamp-data}
  echo "$1: $start $young $settled $busy" >&2
  figures[$1]+="$start $young $settled $busy"$'\n'
}

median() { # VARIANT COLUMN
  printf '%s' "${figures[$1]}" | cut -d' ' -f"$2" | sort -n | sed -n "$(((rounds + 1) / 2))p"
}

for variant in "${variants[@]}"; do choose "$variant"; done # builds the apps before any measurement
for ((round = 1; round <= rounds; round++)); do
  for variant in "${variants[@]}"; do measure "$variant"; done
done
echo "| | start, s | first 1,500 writes, p50 in ms | p99 | settled, p50 in ms | settled writes per second, 256 callers |"
echo "|---|--:|--:|--:|--:|--:|"
for variant in "${variants[@]}"; do
  printf '| %s | %.1f | %.2f | %.1f | %.2f | %.0f |\n' "$variant" \
    "$(median "$variant" 1)" "$(median "$variant" 2)" "$(median "$variant" 3)" "$(median "$variant" 4)" "$(median "$variant" 5)"
done
