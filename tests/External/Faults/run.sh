#!/usr/bin/env bash
# Runs all fault tests in this folder. This takes about 15 minutes on two cores.
# usage: [CONFIG=FILE] run.sh [TRIES=40]
#   CONFIG  more settings for the nodes. Use sql-journal.conf to test Akka.Persistence.Sql, and raft.conf to test Raft.
#   TRIES   the number of tries of damaged-files.sh
if [[ -z ${SAMPLE_IS_BUILT:-} ]]; then # before the namespaces, because the build may need the network
  sample=$(dirname "$0")/../../../src/Samples/Cluster
  dotnet publish "$sample" -c Release -o "$sample/bin/published" -v q >&2 || exit 1
  export SAMPLE_IS_BUILT=1
fi
. "$(dirname "$0")/inside.sh"
faults=$(cd "$(dirname "$0")" && pwd)
bad=0
run() { # TEXT COMMAND...
  printf '\n== %s\n' "$1"
  # New namespaces, so that earlier tests cannot affect this one.
  env -u FAULTS_INSIDE "${@:2}" 2>&1 || { echo "== $1: FAILED with exit code $?"; bad=1; }
}
echo "$(date -u '+%F %R') UTC, $(nproc) cores, load $(cut -d' ' -f1-3 /proc/loadavg)"
run "Availability, three nodes" "$faults/availability.sh"
run "Availability, five nodes: partial partitions" env NODES="a b c d e" "$faults/availability.sh"
run "Full disks" "$faults/full-disk.sh"
run "Disks that fail" "$faults/bad-disk.sh"
run "Syncs that fail" "$faults/failed-syncs.sh"
run "Damaged files" "$faults/damaged-files.sh" "${1:-40}"
run "Rotting bits" "$faults/rot.sh"
run "Retiring decisions" "$faults/retire.sh"
run "A wiped disk" "$faults/wiped-disk.sh"
run "Leases in a cluster that splits" "$faults/leases.sh" 1
printf '\n%s UTC, load %s\n' "$(date -u '+%F %R')" "$(cut -d' ' -f1-3 /proc/loadavg)"
exit $bad
