#!/usr/bin/env bash
# Tests the lease with an Akka.Cluster of four processes (src/Samples/Cluster). The split brain resolver, a singleton and shards use
# it. Three of the nodes vote in Paxos. In each round, two nodes must go on and the other two must end:
#   split    The network splits two against two.
#   leader   As before, and the leader of Paxos is on the side that must end.
#   crashes  A node is killed, and then the node that has taken the lease because of this.
# usage: leases.sh [ROUNDS=20] [KIND...]
#   ROUNDS  the number of rounds of each kind. A round takes about 40 s.
#   KIND    the kinds of rounds. Default: all.
#   SAMPLE_IS_BUILT  run.sh sets this variable, because it has built the sample
# Prints one row per round. Exits with 1 if a round goes wrong, or if two holders of a lease wrote at the same time.
. "$(dirname "$0")/../../Benchmarks/common.sh"
sample=$(cd "$(dirname "$0")/../../../src/Samples/Cluster" && pwd)
rounds=${1:-20}
kinds=("${@:2}")
[[ ${#kinds[@]} -gt 0 ]] || kinds=(split leader crashes)
[[ -n ${SAMPLE_IS_BUILT:-} ]] || dotnet publish "$sample" -c Release -o "$sample/bin/published" -v q >&2
bad=0
for kind in "${kinds[@]}"; do
  dotnet exec "$sample/bin/published/cluster.dll" trial "$kind" "$rounds" \
    || { echo "leases.sh: the trial '$kind' failed with exit code $?." >&2; bad=1; }
done
exit $bad
