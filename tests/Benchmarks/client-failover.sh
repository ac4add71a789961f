#!/usr/bin/env bash
# A PaxosClient writes, reads, watches and decides while the leader is paused and killed in turns. Prints the longest gaps of its calls, and
# checks that its history is linearizable. Exits with 1 if it is not, or if a call has failed.
# usage: [PAXOS_BENCH=COMMAND] client-failover.sh [ROUNDS=50]    see cluster.sh
#   PAXOS_BENCH  the command that runs Paxos.Bench. Default: build it.
# shellcheck source-path=SCRIPTDIR
. "$(dirname "$0")/cluster.sh"
rounds=$(number "${1:-$(sized 50 2)}" ROUNDS)
if [[ -n ${PAXOS_BENCH:-} ]]; then
  read -ra app <<<"$PAXOS_BENCH"
else
  dotnet build -c Release "$here/Paxos.Bench" -v q --nologo >&2
  app=(dotnet run -c Release --no-build --project "$here/Paxos.Bench" --)
fi
run_at() { # ID COMMAND...
  [[ -z ${to_client:-} ]] || exec {to_client}>&- # or the client's input would never end
  exec "${@:2}"
}

# Prints the longest gaps since the last call in milliseconds: write, read, decision.
gaps() {
  local line
  echo >&"$to_client"
  read -r -t 120 -u "$from_client" line || fail "the client does not answer."
  echo "$line"
}

summary() { # FAULT COLUMN
  cut -d' ' -f"$2" "$work/$1" | sort -n | awk '{ ms[NR] = $1 } END { printf "median %d, worst %d", ms[int(NR / 2) + 1], ms[NR] }'
}

start_all
mkfifo "$work/to-client" "$work/from-client"
"${app[@]}" client "$(remoting a),$(remoting b),$(remoting c)" <"$work/to-client" >"$work/from-client" &
client=$!
exec {to_client}>"$work/to-client" {from_client}<"$work/from-client"
gaps >/dev/null
sleep "$(sized 10 1)"

for ((round = 0; round < rounds; round++)); do
  gaps >/dev/null
  struck=$(leader)
  if ((round % 2 == 0)); then fault=paused; else fault=killed; fi
  if [[ $fault == paused ]]; then kill -STOP "${pids[$struck]}"; else kill_hard "$struck"; fi
  # Without a number, a write waits for its timeout.
  sleep 2.5
  gaps >>"$work/$fault"
  if [[ $fault == paused ]]; then kill -CONT "${pids[$struck]}"; else start "$struck"; fi
  until_ready "$struck"
  sleep 1
done

exec {to_client}>&-
read -r -t 120 -u "$from_client" verdict || fail "the client has not checked its history."
for fault in paused killed; do
  [[ ! -s $work/$fault ]] \
    || echo "leader $fault, longest gap in ms: write $(summary $fault 1); read $(summary $fault 2); decision $(summary $fault 3)"
done
echo "$rounds rounds: $verdict"
wait "$client" || fail "the history is not linearizable."
[[ $verdict == *" 0 unknown outcomes, 0 refused"* ]] || fail "calls have failed."
