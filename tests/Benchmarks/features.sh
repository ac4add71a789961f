#!/usr/bin/env bash
# Measures an idle node, a restart, and the features that compare lacks, beside etcd. Both clusters have three nodes, and are measured in
# turns. A ratio above 1 is in our favor.
# usage: [CLIENT=DIRECTORY] [ONLY=PATTERN] features.sh [ROUNDS=3] [REGISTERS=10000] [WATCHES=1000] [CALLERS=16]
#   CLIENT: a directory for the build of the .NET client. If it has one, that build is used
#   ONLY: a regular expression for the rows of that client, such as "lock|watch"
. "$(dirname "$0")/cluster.sh"
. "$here/peers/etcd.sh"
rounds=$(number "${1:-$(sized 3 1)}" ROUNDS)
registers=$(number "${2:-$(sized 10000 100)}" REGISTERS)
watches=$(number "${3:-$(sized 1000 10)}" WATCHES)
callers=$(number "${4:-16}" CALLERS)
require python3 python3
install_etcd || cannot_run "etcd is missing, and could not be installed."
client=${CLIENT:-$work/client}
etcd_client_version=11.0.0
declare -A nodes=([ours]="${ids[*]}" [etcd]="etcd-1 etcd-2 etcd-3")

build_client() {
  dotnet new console --no-restore --no-update-check --force -n features -o "$client"
  dotnet add "$client" reference "$root/src/Paxos.Coordination"
  dotnet add "$client" package dotnet-etcd --version $etcd_client_version
  cp "$here"/features/*.cs "$client"
  dotnet publish "$client" --nologo -v q -p:RunAnalyzers=false -o "$client/bin/out"
}

launch_ours() { local id; for id in "${ids[@]}"; do start "$id"; done; }
first_ours() { python3 "$here/first_write.py" PUT x "$(http a)/v1/registers/first"; }
first_etcd() { python3 "$here/first_write.py" POST '{"key":"Zmlyc3Q=","value":"eA=="}' "$(etcd_client 1)/v3/kv/put"; }

restart() { # SYSTEM: prints nothing, and sets figure to the seconds until a write
  local id began written
  for id in ${nodes[$1]}; do kill_hard "$id"; done
  began=$(now_ms)
  "launch_$1"
  written=$("first_$1")
  figure=$(seconds $((written - began)))
}

cpu_ticks() { local id; for id in ${nodes[$1]}; do cat "/proc/${pids[$id]}/stat"; done | awk '{ sum += $14 + $15 } END { print sum }'; }

idle() { # SYSTEM: sets figure to the percentage of a core that one node uses
  local before span
  span=$(sized 10 1)
  before=$(cpu_ticks "$1")
  sleep "$span"
  figure=$(awk -v ticks=$(($(cpu_ticks "$1") - before)) -v all=$((3 * span * $(getconf CLK_TCK))) \
    'BEGIN { printf "%.2f", 100 * ticks / all }')
}

memory() { # SYSTEM: sets figure to the mean of the nodes in MiB
  local id sum=0
  for id in ${nodes[$1]}; do sum=$((sum + $(rss_mib "$id"))); done
  figure=$((sum / 3))
}

median() { printf '%s\n' "$@" | sort -n | sed -n "$((($# + 1) / 2))p"; }

cost_row() { # NAME FUNCTION ROUNDS: a lower figure is better
  local round ours=() theirs=()
  for ((round = 0; round < $3; round++)); do
    "$2" ours
    ours+=("$figure")
    "$2" etcd
    theirs+=("$figure")
  done
  awk -v name="$1" -v a="$(median "${ours[@]}")" -v b="$(median "${theirs[@]}")" \
    'BEGIN { printf "| %s | %s | %s | %.2f |\n", name, a, b, (a > 0 ? b / a : 0) }'
}

etcd_leader() {
  local i
  for i in 1 2 3; do
    if [[ $(curl -sf "$(etcd_client $i)/metrics") == *$'\netcd_server_is_leader 1'* ]]; then etcd_client $i; return; fi
  done
  fail "etcd has no leader."
}

[[ -f $client/bin/out/features.dll ]] || build_client >&2
start_all
start_etcd
echo "| | Ours | $(version_etcd) | Ratio |"
echo "|---|--:|--:|--:|"
cost_row "restart of all nodes until a write, in s" restart "$rounds"
sleep "$(sized 40 1)"
cost_row "CPU time of an idle node, in % of a core" idle "$rounds"
cost_row "memory of an idle node, in MiB" memory 1
dotnet "$client/bin/out/features.dll" "$(members | sed 's/[^,=]*=//g')" "$(http "$(leader)")" "$(etcd_leader)" \
  "$rounds" "$(sized 2 1)" "$registers" "$watches" "$callers" "${ONLY:-}" \
  | awk -F '|' '{ printf "| %s, per second | %.0f | %.0f | %.2f |\n", $1, $2, $3, $2 / $3; fflush() }'
cost_row "memory after these rows, in MiB" memory 1
sleep "$(sized 30 1)"
cost_row "the same 30 s later" memory 1
