#!/usr/bin/env bash
# Measures the updates of one key in the README's app, beside a loop of a read and a transaction on etcd.
# usage: [APP=DIRECTORY] hot-key.sh [SECONDS=10]    see app/app.sh
# shellcheck source-path=SCRIPTDIR
ids=(app-a app-b app-c)
PAXOS=true # The app hosts the nodes.
. "$(dirname "$0")/cluster.sh"
. "$here/app/app.sh"
. "$here/peers/etcd.sh"
duration=$(number "${1:-$(sized 10 1)}" SECONDS)

note() { echo "$1" >&2; }
load_app() { curl -sSf -X POST "$(http "${ids[$1]}")/hot/$2/$3/$duration"; } # PROCESS OP CALLERS
load_etcd() { "$work/hotkey" -endpoint "$(etcd_client $(($1 + 1)))" -op "$2" -callers "$3" -seconds "$duration"; }

measure() { # SYSTEM OP CALLERS PROCESSES
  local i pid loads=()
  for ((i = 0; i < $4; i++)); do
    "load_$1" "$i" "$2" "$3" >"$work/load.$i" &
    loads+=($!)
  done
  for pid in "${loads[@]}"; do wait "$pid"; done
  awk -v row="$1 $2 callers=$3 processes=$4" '
    { rate += $1; failed += $2; if (NR == 1 || $1 < least) least = $1; if ($3 > longest) longest = $3 }
    END { printf "%s: %d op/s, %d failed, smallest share %.2f, longest call %d ms\n", row, rate, failed, rate ? least / rate : 0, longest }
  ' "$work"/load.*
  rm "$work"/load.*
}

measure_all() { # SYSTEM
  measure "$1" write 1 1
  measure "$1" update 200 1
  measure "$1" update 50 3
}

have_app
start_app
measure_all app >/dev/null # the warm-up
measure_all app
for load in 1.5 3; do
  result=$(curl -sSf -X POST "$(http "${ids[0]}")/overload/$load/$duration")
  echo "app update deadline=1s load=$load: $result"
done
for id in "${ids[@]}"; do kill_hard "$id"; done

install_etcd || cannot_run "etcd's packages are missing, and could not be installed."
build_go hotkey
start_etcd
version_etcd
measure_all etcd
