#!/usr/bin/env bash
# Measures the processor time of a write in each stage, with samples of Linux perf.
# usage: [CONFIG=FILE] where.sh [CLIENTS=256] [SIZE=256]    SIZE: bytes per value; needs perf (linux-perf) and the permission to use it
. "$(dirname "$0")/cluster.sh"
clients=$(number "${1:-256}" CLIENTS)
size=$(number "${2:-256}" SIZE)
require python3 python3
require perf linux-perf
perf record -g -a -o "$work/probe.data" true 2>"$work/perf.err" \
  || cannot_run "perf cannot record: $(head -3 "$work/perf.err" | tr '\n' ' ')"
# PerfMapEnabled gives perf the names of compiled functions. With W^X, .NET maps them at a second address, and the names do not match.
export DOTNET_PerfMapEnabled=1 DOTNET_EnableWriteXorExecute=0
seconds=$(sized 8 2)

write() { # TOTAL: replaces this process
  exec "${paxos[@]}" bench --op write --clients "$clients" --size "$size" --total "$1" --endpoints "$(endpoints "${ids[@]}")"
}

start_all
for id in "${ids[@]}"; do scrape before "$id"; done # the first request loads OpenTelemetry, which must not be sampled
(DOTNET_PerfMapEnabled=0 write "$(operations 400000)") >/dev/null # warm-up: otherwise most samples would be in the .NET compiler
slot=$(status a applied)
write 10000000 >"$work/bench.log" 2>&1 &
pids[bench]=$!
deadline=$((SECONDS + 120))
while applied=$(status a applied); ((applied < slot + 10)); do
  if ! is_running bench || ((SECONDS >= deadline)); then fail "the clients did not start to write."; fi
  sleep 0.1
done
sleep "$(sized 6 0)"
leads=$(leader)
follows=$(others "$leads" | sed -n 1p)
scrape before "$leads"
declare -A sampled=([leader]=${pids[$leads]} [follower]=${pids[$follows]} [clients]=${pids[bench]})
# The whole machine is sampled, because perf fails if a thread exits while perf attaches to its process.
perf record -F 499 -g -a -o "$work/all.data" sleep "$seconds" 2>"$work/perf.err" || fail "perf record failed: $(tail -5 "$work/perf.err")"
scrape after "$leads"
commands=$(applied_commands "$leads")
maps=()
for pid in "${pids[@]}"; do maps+=("/tmp/perf-$pid.map" "/tmp/perfinfo-$pid.map"); done # .NET writes the function names there
kill_hard bench
for one in leader follower clients; do
  perf script -i "$work/all.data" --pid "${sampled[$one]}" -F comm,ip,sym 2>"$work/perf.err" >"$work/$one.txt" \
    || fail "perf script failed: $(tail -5 "$work/perf.err")"
done
rm -f "${maps[@]}"
python3 "$here/where.py" 499 "$seconds" "$commands" "$work"/{leader,follower,clients}.txt
