#!/usr/bin/env bash
# Apache ZooKeeper 3.8 on loopback, from Debian's package.
#   reference.sh start N          starts N servers and prints HOST:PORT,...
#   reference.sh stop             stops them and deletes their data
#   reference.sh kill I | cont I  kill -9 of server I | starts it again with its data
#   reference.sh with N COMMAND…  starts, runs COMMAND with $ZK = HOST:PORT,... and stops
# BASE (default 12180): ports are BASE+I for clients, BASE+100+I and +200+I between servers, and +300+I for the admin server.
# CLEAN_MS (60000): how often containers and TTL nodes are deleted.
# RECONFIG (true): allows reconfig. ENFORCE_QUOTA (false): refuses writes that exceed a hard quota.
set -euo pipefail
BASE=${BASE:-12180} CLEAN_MS=${CLEAN_MS:-60000}
here=$(cd "$(dirname "$0")" && pwd)
dir=${TMPDIR:-/tmp}/zk-reference-$BASE
jars=/usr/share/java

hosts() {
  local list='' i
  for i in $(seq 1 "$1"); do list+="${list:+,}127.0.0.1:$((BASE + i))"; done
  echo "$list"
}

configure() { # I N
  local i=$1 j
  mkdir -p "$dir/$i/data"
  echo "$i" >"$dir/$i/data/myid"
  cat >"$dir/$i/zoo.cfg" <<CONF
tickTime=2000
dataDir=$dir/$i/data
clientPort=$((BASE + i))
clientPortAddress=127.0.0.1
maxClientCnxns=0
4lw.commands.whitelist=*
reconfigEnabled=${RECONFIG:-true}
admin.serverAddress=127.0.0.1
admin.serverPort=$((BASE + 300 + i))
CONF
  # A single server stands alone, and is not an ensemble.
  [[ $2 != 1 ]] || return 0
  printf '%s\n' initLimit=10 syncLimit=5 >>"$dir/$i/zoo.cfg"
  for j in $(seq 1 "$2"); do echo "server.$j=127.0.0.1:$((BASE + 100 + j)):$((BASE + 200 + j))"; done >>"$dir/$i/zoo.cfg"
}

launch() { # The password of the user "super" is "test".
  local i=$1
  setsid nohup java -Xmx512m -Dfile.encoding=UTF-8 -Djava.awt.headless=true \
    -Dorg.slf4j.simpleLogger.defaultLogLevel=warn \
    -Dzookeeper.extendedTypesEnabled=true \
    -Dzookeeper.DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU= \
    -Dzookeeper.enforceQuota="${ENFORCE_QUOTA:-false}" \
    -Dreadonlymode.enabled=true \
    -Djava.security.auth.login.config="$dir/jaas.conf" \
    -Dzookeeper.authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider \
    -Dznode.container.checkIntervalMs="$CLEAN_MS" \
    -cp "$jars/zookeeper.jar:$jars/slf4j-simple.jar:$jars/servlet-api.jar" \
    org.apache.zookeeper.server.quorum.QuorumPeerMain "$dir/$i/zoo.cfg" >>"$dir/$i/log" 2>&1 </dev/null &
  echo $! >"$dir/$i/pid"
}

word() { (exec 3<>"/dev/tcp/127.0.0.1/$((BASE + $1))" && printf %s "$2" >&3 && timeout 3 cat <&3) 2>/dev/null || true; }

await() {
  local i=$1
  for _ in $(seq 150); do
    if word "$i" srvr | grep -q ^Mode; then return; fi
    kill -0 "$(<"$dir/$i/pid")" || break
    sleep 0.2
  done
  echo "Server $i does not serve clients:" >&2
  tail -5 "$dir/$i/log" >&2
  exit 2
}

# Pings a server if it belongs to an ensemble. The folder of a second server shows that.
# Do not look for the lines "server.N" in zoo.cfg, because ZooKeeper moves them to another file when it starts.
keep_awake() { # I
  [[ ! -d $dir/2 ]] || python3 -B "$here/pings.py" "127.0.0.1:$((BASE + $1))" >>"$dir/$1/log" 2>&1 </dev/null
}

# A process id that an earlier run has recorded may belong to another program by now.
running() {
  local pid
  for pid in "$dir"/*/pid; do
    if [[ -e $pid ]] && grep -qsF "$dir/" "/proc/$(<"$pid")/cmdline"; then cat "$pid"; fi
  done
}

start() {
  local i
  [[ -z $(running) ]] || { echo "Servers run in $dir. Stop them first." >&2; exit 2; }
  stop # A run that was killed leaves its files behind.
  for i in $(seq 1 "$1"); do configure "$i" "$1"; done
  # The users of kazoo's tests.
  cat >"$dir/jaas.conf" <<CONF
Server {
  org.apache.zookeeper.server.auth.DigestLoginModule required
  user_super="super_secret"
  user_jaasuser="jaas_password";
};
CONF
  for i in $(seq 1 "$1"); do launch "$i"; done
  for i in $(seq 1 "$1"); do await "$i"; done
  for i in $(seq 1 "$1"); do keep_awake "$i"; done
  hosts "$1"
}

stop() {
  local pid
  for pid in $(running); do kill -9 "$pid" 2>/dev/null || true; done
  rm -rf "$dir"
}

case "${1:-}" in
  start) start "${2:?N}" ;;
  stop) stop ;;
  kill) kill -9 "$(<"$dir/${2:?I}/pid")" ;;
  cont) launch "${2:?I}"; await "$2"; keep_awake "$2" ;;
  with)
    count=$2
    shift 2
    trap stop EXIT
    trap 'exit 143' TERM INT
    ZK=$(start "$count")
    ZK_KILL="$here/reference.sh kill {}" ZK_CONT="$here/reference.sh cont {}"
    export ZK ZK_KILL ZK_CONT BASE
    "$@"
    ;;
  *) sed -n '2,9p' "$0"; exit 2 ;;
esac
