#!/usr/bin/env bash
# Our nodes on loopback, with the commands of reference.sh.
#   nodes.sh start N          starts N nodes and prints the addresses for ZooKeeper's clients: HOST:PORT,...
#   nodes.sh stop             stops them and deletes their data
#   nodes.sh kill I | cont I  kill -9 of node I | starts it again with its data
#   nodes.sh fill I | free I  fills the disk of node I | frees it again. It needs DISK
#   nodes.sh with N COMMAND…  starts, runs COMMAND with $ZK = HOST:PORT,... and stops
# BASE (default 13180): ports are BASE+I for clients, BASE+100+I between nodes, and BASE+200+I for HTTP.
# DISK (such as 64m): the size of a disk of its own for each node, which needs root.
# CLEAN (60s): how often containers and TTL nodes are deleted. PAXOS: the program. EXTRA: more settings below paxos.zookeeper.
# RECONFIG (true): allows reconfig. ENFORCE_QUOTA (false): refuses writes that exceed a hard quota.
set -euo pipefail
BASE=${BASE:-13180} CLEAN=${CLEAN:-60s}
here=$(cd "$(dirname "$0")" && pwd)
PAXOS=${PAXOS:-$here/../../../src/Paxos.Node/bin/Debug/net11.0/paxos}
dir=${TMPDIR:-/tmp}/zk-nodes-$BASE

addresses() {
  local list='' i
  for i in $(seq 1 "$1"); do list+="${list:+,}127.0.0.1:$((BASE + i))"; done
  echo "$list"
}

members() {
  local list='' i
  for i in $(seq 1 "$1"); do list+="${list:+,}n$i=127.0.0.1:$((BASE + 100 + i))"; done
  echo "$list"
}

launch() {
  local i=$1
  # A node that is started twice would be out of our reach.
  if [[ -e $dir/$i.pid ]] && kill -0 "$(<"$dir/$i.pid")" 2>/dev/null; then return; fi
  setsid nohup "$PAXOS" node --config "$dir/node.conf" --id "n$i" --members "$(<"$dir/members")" --data "$dir/$i" --bootstrap \
    --http "127.0.0.1:$((BASE + 200 + i))" --zookeeper "127.0.0.1:$((BASE + i))" >>"$dir/$i.log" 2>&1 </dev/null &
  echo $! >"$dir/$i.pid"
}

word() { (exec 3<>"/dev/tcp/127.0.0.1/$((BASE + $1))" && printf %s "$2" >&3 && timeout 3 cat <&3) 2>/dev/null || true; }

await() { # I [MODE]
  local i=$1
  for _ in $(seq 300); do
    if word "$i" srvr | grep -q "^Mode: ${2:-}"; then return; fi
    kill -0 "$(<"$dir/$i.pid")" || break
    sleep 0.2
  done
  echo "Node $i does not serve clients:" >&2
  tail -5 "$dir/$i.log" >&2
  exit 2
}

# A process id that an earlier run has recorded may belong to another program by now.
running() {
  local pid
  for pid in "$dir"/*.pid; do
    if [[ -e $pid ]] && grep -qsF "$dir/" "/proc/$(<"$pid")/cmdline"; then cat "$pid"; fi
  done
}

start() {
  local i
  [[ -z $(running) ]] || { echo "Nodes run in $dir. Stop them first." >&2; exit 2; }
  stop # A run that was killed leaves its files behind.
  mkdir -p "$dir"
  members "$1" >"$dir/members"
  # The password of the user "super" is "test".
  cat >"$dir/node.conf" <<CONF
paxos.zookeeper {
  super-digest = "super:D/InIHSb7yEEbrWz8b9l71RjZJU="
  max-connections-per-address = 0
  four-letter-words = ["*"]
  clean-every = $CLEAN
  reconfig = ${RECONFIG:-true}
  enforce-quota = ${ENFORCE_QUOTA:-false}
  # The users of kazoo's tests.
  sasl-users = ["super:super_secret", "jaasuser:jaas_password"]
  read-only-mode = on
  ${EXTRA:-}
}
CONF
  for i in $(seq 1 "$1"); do
    [[ -z ${DISK:-} ]] || { mkdir "$dir/$i" && mount -t tmpfs -o size="$DISK" none "$dir/$i"; }
  done
  for i in $(seq 1 "$1"); do launch "$i"; done
  # Until there is a leader, clients can only read.
  for i in $(seq 1 "$1"); do await "$i" '[^r]'; done
  addresses "$1"
}

stop() {
  local pid
  for pid in $(running); do kill -9 "$pid" 2>/dev/null || true; done
  umount -l "$dir"/[0-9] 2>/dev/null || true
  rm -rf "$dir"
}

case "${1:-}" in
  start) start "${2:?N}" ;;
  stop) stop ;;
  kill) kill -9 "$(<"$dir/${2:?I}.pid")" && rm "$dir/$2.pid" ;;
  fill) cat /dev/zero >"$dir/${2:?I}/ballast" 2>/dev/null || true ;;
  free) rm "$dir/${2:?I}/ballast" ;;
  cont) launch "${2:?I}"; await "$2" ;;
  with)
    count=$2
    shift 2
    trap stop EXIT
    trap 'exit 143' TERM INT
    ZK=$(start "$count")
    ZK_KILL="$here/nodes.sh kill {}" ZK_CONT="$here/nodes.sh cont {}"
    ZK_FILL="$here/nodes.sh fill {}" ZK_FREE="$here/nodes.sh free {}"
    export ZK ZK_KILL ZK_CONT ZK_FILL ZK_FREE BASE
    "$@"
    ;;
  *) sed -n '2,11p' "$0"; exit 2 ;;
esac
