#!/usr/bin/env bash
# Runs a session in the C client's shell and one in Java's zkCli against $ZK, and compares the output with that of Apache ZooKeeper 3.8.
#   ./nodes.sh with 3 ./clients.sh
#   ./reference.sh with 3 ./clients.sh --record        records the expected output again
set -euo pipefail
cd "$(dirname "$0")"
out=$(mktemp -d)
trap 'rm -rf "$out"' EXIT
root=/clients-$$
jars=/usr/share/java

# Waits until the C client's shell has printed this many matching lines, or has run into its timeout.
until_printed() { # COUNT PATTERN
  while (($(grep -acE "$2" "$out/c.raw") < $1 && SECONDS < 60)); do sleep 0.05; done
  sleep 0.2 # for the other lines of the same reply
}

# The shell prints replies asynchronously. Each command waits for the reply to the one before, so that their lines do not mix.
c() {
  local replies=0
  {
    until_printed 1 'Got a new session id'
    while read -r line; do
      echo "$line"
      # These two commands print nothing.
      [[ $line == addauth* || $line == "exists $root/a" ]] || until_printed $((++replies)) ': rc = |^Error '
    done
    echo quit
  } | timeout 60 /usr/lib/zookeeper/bin/cli_mt "$ZK" 2>&1 || true
}

java_cli() {
  timeout 90 java -Dorg.slf4j.simpleLogger.defaultLogLevel=error -cp "$jars/zookeeper.jar:$jars/slf4j-simple.jar" \
    org.apache.zookeeper.ZooKeeperMain -server "$ZK" 2>&1 || true
}

c >"$out/c.raw" <<S
create $root
create2 $root/a
set $root/a one
get $root/a
exists $root/none
exists $root/a
create +e $root/eph
create +s $root/seq-
create2 +s $root/seq-
create +es $root/seq-
create +c $root/box
create +t=3600000 $root/ttl
create $root/a
create $root/none/below
create $root/eph/below
ls $root
ls2 $root
set $root/a two
wexists $root/c
create $root/c
delete $root
delete $root/c
delete $root/c
addauth digest ann:a1
sync $root
get $root/a
S
java_cli >"$out/java.raw" <<S
create $root-j
create -e $root-j/eph one
create -s $root-j/seq- x
create -s -e $root-j/seq- y
create -c $root-j/box
create -t 3600000 $root-j/ttl z
create $root-j/eph/below
create $root-j/none/below
ls $root-j
ls -s $root-j
get -w $root-j/eph
set $root-j/eph two
set -v 7 $root-j/eph three
get -s $root-j/ttl
stat $root-j/box
addauth digest ann:a1
create $root-j/mine secret auth::cdrwa
getAcl -s $root-j/mine
setAcl $root-j/box world:anyone:r
getAcl $root-j/box
addWatch -m PERSISTENT_RECURSIVE $root-j
create $root-j/box2
removewatches $root-j
whoami
getEphemerals $root-j
getAllChildrenNumber $root-j
setquota -n 100 $root-j
listquota $root-j
delquota $root-j
sync $root-j
delete $root-j
deleteall $root-j
ls $root-j
quit
S

status=0
for client in c java; do
  ./normalize.py "$root" <"$out/$client.raw" >"$out/$client"
  if [[ ${1:-} == --record ]]; then
    cp "$out/$client" "expected-$client.txt"
  elif diff "expected-$client.txt" "$out/$client"; then
    echo "$client: the same output as Apache ZooKeeper 3.8"
  else
    echo "$client: different output (< expected, > actual)"
    status=1
  fi
done
exit $status
