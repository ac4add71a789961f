#!/usr/bin/env bash
# Measures writes and linearizable reads by different numbers of clients, on three nodes on this machine.
# usage: load.sh [SIZE=256]    SIZE: bytes per value
. "$(dirname "$0")/cluster.sh"
size=$(number "${1:-256}" SIZE)

measure() { # OP CLIENTS TOTAL
  "${paxos[@]}" bench --op "$1" --clients "$2" --size "$size" --total "$(operations "$3")" --endpoints "$(endpoints a b c)"
}

start_all
measure write 256 5000 >/dev/null # warm-up
measure write 1 3000
measure write 16 20000
measure write 256 60000
measure write 1024 60000
measure read 1 3000
measure read 256 60000
