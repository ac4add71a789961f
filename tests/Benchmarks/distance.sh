#!/usr/bin/env bash
# Measures three nodes with a relay between them that delays each byte. It has no loss, and TCP's own windows play no part.
# usage: [ROUND_TRIP_MS=80] [LINK_MIB=0] [MIB=300] distance.sh [latency] [log] [snapshot] [decisions]    see cluster.sh
#   latency   the round trips of each call, beside etcd. About eight calls arrive in each round trip, over HTTP without a delay.
#   log, snapshot, decisions  how fast a node that was down catches up with these, with the delay and without it
#   LINK_MIB  the rate of each link in MiB per second; 0: no limit
#   MIB       the data to catch up with
# shellcheck source-path=SCRIPTDIR
. "$(dirname "$0")/cluster.sh"
. "$here/peers/etcd.sh"
require python3 python3
round_trip=$(number "${ROUND_TRIP_MS:-80}" ROUND_TRIP_MS) mib=$(number "${MIB:-$(sized 300 1)}" MIB)

# Each process listens behind the port that the others know.
behind() { echo "${1%:*}:$((${1##*:} + 20))"; } # ADDRESS
run_at() { # ID COMMAND...
  local words=("${@:2}") i
  for i in "${!words[@]}"; do [[ ${words[i]} != --bind ]] || words[i + 1]=$(behind "${words[i + 1]}"); done
  exec "${words[@]}"
}

relay() { # ROUND_TRIP_MS LINK_MIB
  local address pairs=()
  [[ -z ${pids[relay]:-} ]] || kill_hard relay
  for address in "$(remoting a)" "$(remoting b)" "$(remoting c)" "$(etcd_peer 1)" "$(etcd_peer 2)" "$(etcd_peer 3)"; do
    pairs+=("${address##*:}:$((${address##*:} + 20))")
  done
  python3 "$here/distance.py" relay "$1" "$2" "${pairs[@]}" >>"$work/relay.log" 2>&1 &
  pids["relay"]=$!
}

start_with() { # SETTINGS
  { [[ ! -f $work/more.conf ]] || cat "$work/more.conf"; echo "$1"; } >"$work/distance.conf"
  options=(--config "$work/distance.conf")
  start_all
}

stop_all() {
  local name
  for name in "${!pids[@]}"; do kill_hard "$name"; done
  rm -rf "${work:?}"/{a,b,c}{,.log}
}

start_distant_etcd() {
  local i
  for i in 1 2 3; do
    etcd --name $i --data-dir "$work/etcd-$i" --log-level error --initial-cluster "1=$(etcd_peer 1),2=$(etcd_peer 2),3=$(etcd_peer 3)" \
      --listen-client-urls "$(etcd_client $i)" --advertise-client-urls "$(etcd_client $i)" \
      --listen-peer-urls "$(behind "$(etcd_peer $i)")" --initial-advertise-peer-urls "$(etcd_peer $i)" >"$work/etcd-$i.log" 2>&1 &
    pids["etcd-$i"]=$!
  done
  wait_etcd
}

etcd_leader() {
  local i
  for i in 1 2 3; do
    if curl -sSf "$(etcd_client $i)/metrics" | grep -x 'etcd_server_is_leader 1' >/dev/null; then echo $i; fi
  done
}

table() { # SYSTEM LEADER-URL FOLLOWER-URL
  local line operation role url
  for line in "write leader" "read leader" "write follower" "read follower" "decide follower"; do
    read -r operation role <<<"$line"
    if [[ $role == leader ]]; then url=$2; else url=$3; fi
    echo "$1: $operation on the $role, p50 and p99 in round trips of $round_trip ms:" \
      "$(python3 "$here/distance.py" latency "$1" "$operation" "$url" "$(sized 500 10)" "$round_trip")"
  done
}

latency() {
  local leads
  relay "$round_trip" "${LINK_MIB:-0}"
  start_with "paxos {}"
  bench --over http --clients 64 --total "$(sized 5000 64)" >&2
  leads=$(leader)
  table paxos "$(http "$leads")" "$(http "$(others "$leads" | sed -n 1p)")"
  if install_etcd && start_distant_etcd; then
    leads=$(etcd_leader)
    table etcd "$(etcd_client "$leads")" "$(etcd_client $((leads % 3 + 1)))"
  else
    echo "SKIPPED: etcd is not installed, or does not start." >&2
  fi
  stop_all
}

progress() { # WHAT ID
  if [[ $1 == decisions ]]; then
    curl -sf "$(http "$2")/metrics" | awk -F '} ' '/^paxos_decisions_stored/ { print $2 + 0 }'
  else
    try_status "$2" applied
  fi
}

# Sets rate: MiB per second from the node's first answer until it has everything.
measure() { # WHAT ROUND_TRIP_MS
  local leads away goal began reached deadline=$((SECONDS + 900)) size=4096 flags=(--op write --keys 10) settings="paxos {}"
  case $1 in
    log) settings="paxos.log { snapshot-every-bytes = $((4 * mib << 20)), snapshot-every-slots = 99999, snapshot-soonest-slots = 99999 }" ;;
    snapshot)
      size=65536 flags=(--op write --keys $((mib * 16)))
      settings="paxos.log { snapshot-every-bytes = 1048576, retain-slots = 1 }"
      ;;
    decisions) flags=(--op decide) ;;
  esac
  relay 0 0
  start_with "$settings"
  leads=$(leader)
  away=$(others "$leads" | sed -n 1p)
  kill_hard "$away"
  # With the warm-up of 100 operations for each client, this makes MIB. A snapshot needs more, or the log has the last writes.
  "${paxos[@]}" bench "${flags[@]}" --size $size --clients "$(sized 16 1)" --endpoints "$(http "$leads")" \
    --total $(((mib << 20) / size + (size == 4096 ? -100 * $(sized 16 1) : mib * 16))) >&2
  relay "$2" "${LINK_MIB:-0}"
  sleep 2
  goal=$(progress "$1" "$leads")
  start "$away"
  until try_status "$away" applied >/dev/null; do is_running "$away" || fail "node $away has exited."; sleep 0.05; done
  began=$(now_ms)
  until reached=$(progress "$1" "$away") && ((${reached:-0} >= goal)); do
    ((SECONDS < deadline)) || fail "node $away did not catch up."
    sleep 0.2
  done
  rate=$(awk -v mib="$mib" -v ms=$(($(now_ms) - began + 1)) 'BEGIN { printf "%.1f", mib * 1000 / ms }')
  [[ $1 != snapshot ]] || grep -q "was restored from another node's snapshot" "$work/$away.log" || fail "node $away got no snapshot."
  stop_all
}

catch_up() { # WHAT
  local near
  measure "$1" 0
  near=$rate
  measure "$1" "$round_trip"
  echo "catch-up with $mib MiB of $1, in MiB per second: $near without a delay, $rate at $round_trip ms"
}

(($# > 0)) || if is_quick; then set -- latency log; else set -- latency log snapshot decisions; fi
for part in "$@"; do
  case $part in
    latency) latency ;;
    log | snapshot | decisions) catch_up "$part" ;;
    *) fail "there is no part '$part'. Use latency, log, snapshot or decisions." ;;
  esac
done
