#!/usr/bin/env bash
# Measures the time of a whole call of paxosctl, paxos and etcdctl, in turns. Each cluster has three nodes.
# usage: [PAXOSCTL=PROGRAM] cli.sh [ROUNDS=41]
#   PAXOSCTL: by default, the script publishes it, which needs a C toolchain
. "$(dirname "$0")/cluster.sh"
. "$here/peers/etcd.sh"
rounds=$(number "${1:-$(sized 41 1)}" ROUNDS)
{ install_etcd && need etcd-client gcc libc6-dev; } || cannot_run "etcd-server, etcd-client, gcc and libc6-dev are needed."
if [[ -z ${PAXOSCTL:-} ]]; then
  dotnet publish "$root/src/Paxos.Ctl" -o "$work/native" -v q >&2
  PAXOSCTL=$work/native/paxosctl
fi
start_all
start_etcd
export ETCDCTL_API=3

measure() { # NAME COMMAND...
  local began=${EPOCHREALTIME/[.,]/}
  "${@:2}" >/dev/null
  echo $((${EPOCHREALTIME/[.,]/} - began)) >>"$work/$1.us"
}
median() { sort -n "$work/$1.us" | awk '{ all[NR] = $1 } END { printf "%.0f", all[int((NR + 1) / 2)] / 1000 }'; } # NAME

ours=$(http a) theirs=$(etcd_client 1)
echo "| ms | paxosctl | paxos | etcdctl |"
echo "|---|--:|--:|--:|"
for line in "set lamp on" "get lamp" "lock job true"; do
  read -ra words <<<"$line"
  rm -f "$work"/*.us
  for ((round = 0; round < rounds; round++)); do
    measure native "$PAXOSCTL" --endpoints "$ours" "${words[@]}"
    measure etcd etcdctl --endpoints "$theirs" "${words[@]/#set/put}"
    measure managed "${paxos[@]}" --endpoints "$ours" "${words[@]}"
  done
  echo "| $line | $(median native) | $(median managed) | $(median etcd) |"
done
