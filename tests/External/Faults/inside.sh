# Restarts the script that sources this file in new Linux namespaces. The kernel then cleans up, even if the script is killed. If the
# machine does not allow namespaces, `inside` is empty.
if [[ -z ${PAXOS:-} ]]; then # build first, because the build may need the network
  PAXOS_DLL=$(cd "$(dirname "$0")/../../../src/Paxos.Node" \
    && nice dotnet publish -c Release -o bin/published -v q >&2 && pwd)/bin/published/paxos.dll \
    || { echo "${0##*/}: the program could not be built." >&2; exit 1; }
  export PAXOS="dotnet exec $PAXOS_DLL"
fi

need() { # PROGRAM PACKAGE
  command -v "$1" >/dev/null && return
  [[ $(id -u) == 0 ]] && command -v apt-get >/dev/null && apt-get install -y -q "$2" >/dev/null 2>&1 && command -v "$1" >/dev/null
}

if [[ -z ${FAULTS_INSIDE:-} ]]; then
  need ip iproute2 || true
  need iptables iptables || true
  own=(unshare --net --mount --pid --fork --mount-proc --kill-child)
  if "${own[@]}" ip link set lo up 2>/dev/null; then
    FAULTS_INSIDE=yes exec "${own[@]}" "$0" "$@"
  fi
  export FAULTS_INSIDE=no
fi
inside=${FAULTS_INSIDE#no}
[[ -z $inside ]] || ip link set lo up

skipped() { # WHAT WHY
  echo "SKIPPED: $1 because $2"
}
