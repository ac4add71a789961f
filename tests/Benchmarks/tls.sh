#!/usr/bin/env bash
# Measures a cluster without TLS and one with it, in turns. The client uses TLS too.
# usage: [ROUNDS=2] tls.sh
. "$(dirname "$0")/cluster.sh"
rounds=$(number "${ROUNDS:-$(sized 2 1)}" ROUNDS)
files=$work/certificates
"${paxos[@]}" certificates "$files" a=127.0.0.1 b=127.0.0.1 c=127.0.0.1 client >"$work/certificates.log"

tls_options() { [[ $mode == plain ]] || echo "--certificate $files/$1.pem --authority $files/authority.pem"; } # NAME
# shellcheck disable=SC2046 # several words
run_at() { exec "${@:2}" $(tls_options "$1"); } # ID COMMAND...

measure() { # OP CLIENTS SIZE TOTAL
  # shellcheck disable=SC2046
  bench --op "$1" --clients "$2" --size "$3" --total "$(operations "$4")" $(tls_options client)
}

for ((round = 1; round <= rounds; round++)); do
  for mode in plain tls; do
    start_all
    measure write 256 256 20000 >/dev/null # warm-up
    for what in "write 1 256 3000" "write 256 256 60000" "write 16 65536 3000" "read 1 256 3000" "read 256 256 60000"; do
      read -ra words <<<"$what"
      result=$(measure "${words[@]}")
      echo "$mode: $result"
    done
    for id in "${ids[@]}"; do
      kill_hard "$id"
      rm -r "${work:?}/$id"
    done
  done
done
