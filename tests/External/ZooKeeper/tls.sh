#!/usr/bin/env bash
# Starts a node that serves ZooKeeper's clients with TLS, and runs kazoo and Java's zkCli against it, with certificates of `paxos certificates`.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
PAXOS=${PAXOS:-$here/../../../src/Paxos.Node/bin/Debug/net11.0/paxos} BASE=${BASE:-13180}
export ZK=127.0.0.1:$((BASE + 1)) TLS
TLS=$(mktemp -d)
end() {
  local code=$?
  [[ -z ${node:-} ]] || kill "$node" 2>/dev/null || { echo "The node exited unexpectedly:"; tail -5 "$TLS/log"; code=1; }
  wait
  rm -rf "$TLS"
  exit "$code"
}
trap end EXIT
"$PAXOS" certificates "$TLS" a=127.0.0.1 shop bank >/dev/null
"$PAXOS" node --id a --members "a=127.0.0.1:$((BASE + 101))" --data "$TLS/data" --bootstrap --http "127.0.0.1:$((BASE + 201))" \
  --certificate "$TLS/a.pem" --authority "$TLS/authority.pem" --zookeeper "tls://$ZK" >"$TLS/log" 2>&1 &
node=$!
await_line() { # TEXT: the node writes its log in the background
  for _ in $(seq 300); do
    if grep -q "$1" "$TLS/log"; then return; fi
    kill -0 "$node" || break
    sleep 0.2
  done
  echo "The log does not say '$1':"
  cat "$TLS/log"
  exit 1
}
await_line "clients are served"

/usr/bin/python3 - <<'PY'
import os
from kazoo.client import KazooClient
from kazoo.exceptions import NoAuthError
from kazoo.security import make_acl


def connect(name):
    tls = os.environ["TLS"]
    client = KazooClient(os.environ["ZK"], use_ssl=True, ca=f"{tls}/authority.pem", certfile=f"{tls}/{name}.pem", keyfile=f"{tls}/{name}.pem")
    client.start(timeout=60)
    return client


shop, bank = connect("shop"), connect("bank")
shop.create("/shop", b"x" * 500_000, acl=[make_acl("x509", "CN=shop", all=True)])
assert len(shop.get("/shop")[0]) == 500_000
try:
    bank.get("/shop")
    raise SystemExit("The node of another user could be read.")
except NoAuthError:
    print("kazoo: only CN=shop can read its node")
with shop.Lock("/lock"):
    pass
shop.stop()
bank.stop()
PY

jars=/usr/share/java
out=$(timeout 90 java -Dorg.slf4j.simpleLogger.defaultLogLevel=error -Dzookeeper.client.secure=true \
  -Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty \
  -Dzookeeper.ssl.keyStore.location="$TLS/shop.pem" -Dzookeeper.ssl.trustStore.location="$TLS/authority.pem" \
  -cp "$jars/zookeeper.jar:$jars/slf4j-simple.jar:$(printf '%s:' "$jars"/netty-*.jar)" \
  org.apache.zookeeper.ZooKeeperMain -server "$ZK" 2>&1 <<S || true
whoami
getAcl /shop
create /shop/java secret auth::cdrwa
getAcl /shop/java
quit
S
)
for expected in "x509: CN=shop" "'x509,'CN=shop" "Created /shop/java"; do
  grep -qF "$expected" <<<"$out" || { echo "zkCli has not printed: $expected"; echo "$out"; exit 1; }
done
echo "zkCli: CN=shop is a user of the scheme x509"

# A client without TLS is refused.
(exec 3<>"/dev/tcp/${ZK/://}" && printf srvr >&3 && timeout 5 cat <&3) 2>/dev/null || true
await_line "127.0.0.1 was refused. It does not use TLS"
echo "A client without TLS gets one line in the log"
