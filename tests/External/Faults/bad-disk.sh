#!/usr/bin/env bash
# Tests a cluster under load while the journal's syncs or writes return I/O errors: at the leader, at a follower, and at all nodes. At the
# end, a follower starts while its journal cannot be read. The script checks that:
# - the other nodes continue to serve
# - a node that cannot write or read its journal is not ready and reports the reason
# - no write is acknowledged while no node can write
# - the cluster serves again after the fault, with every acknowledged write
. "$(dirname "$0")/inside.sh"
faults=$(cd "$(dirname "$0")" && pwd)
. "$faults/../../Benchmarks/cluster.sh"
. "$faults/writing.sh"
held=8 after=5

command -v python3 >/dev/null || { skipped "bad disks" "python3 is missing"; exit 0; }
[[ $(uname -s) == Linux ]] && need cc gcc && cc -shared -fPIC -O2 -Wall -o "$work/bad-disk.so" "$faults/bad-disk.c" -ldl \
  || { skipped "bad disks" "it needs Linux and a C compiler"; exit 0; }
for id in "${ids[@]}"; do mkdir "$work/bad-$id"; done
run_at() { exec env LD_PRELOAD="$work/bad-disk.so" BAD_DISK="$work/bad-$1" "${@:2}"; }

break_() { : >"$work/bad-$1/$2"; }
mend() { rm "$work/bad-$1/$2"; }
fired() { local count; count=$(stat -c %s "$work/bad-$1/$2.fired" 2>/dev/null || echo 0); rm -f "$work/bad-$1/$2.fired"; ((count > 0)); }

# Counts the acknowledged writes that were sent after this time. An earlier one may be durable, however late its answer comes.
acknowledged() { awk -v from="$1" '$5 == "ack" && $6 * 1000 > from' "$log" | wc -l; }

until_it_says() { # ID
  local deadline=$((SECONDS + held))
  until curl -s --max-time 2 "$(http "$1")/health/ready" | grep -qE '(journal.db|segments) could not be written'; do
    ((SECONDS < deadline)) || return 1
    sleep 0.1
  done
}

begin_measuring() {
  local id # `local`, because the callers also have a variable `id`
  urls=() said= verdict=met
  for id in "${ids[@]}"; do until_ready "$id"; urls+=("$(http "$id")"); done
  begin_writing
  began=$(now_ms)
}

end_measuring() { # GOAL TEXT: call it after the disks work again
  local goal=$1 text=$2 during afterwards checked id
  sleep "$after"
  during=$(gap "$began" "$ended") afterwards=$(gap "$ended" $((ended + after * 1000)))
  for id in "${ids[@]}"; do until_ready "$id"; done
  end_writing
  checked=$(python3 "$faults/judge.py" check "$log" "${urls[@]}" 2>&1 | tail -1) || wrong=1
  [[ -z $said ]] || wrong=1
  if [[ $goal == - ]]; then verdict=; else within "$during" "$goal" && within "$afterwards" "$goal" || verdict=MISSED; fi
  row "$text" "$during" "$afterwards" "-" "$goal" "$verdict" "$checked${said:+; $said}"
}

measure() { # GOAL TEXT CALL ID...
  local goal=$1 text=$2 call=$3 id silent=0 count key
  shift 3
  begin_measuring
  for id in "$@"; do break_ "$id" "$call"; done
  local broken
  broken=$(now_ms)
  for id in "$@"; do until_it_says "$id" || silent=$((silent + 1)); done
  # Without a quorum, one node may have nothing left to write, and stay silent.
  ((silent == 0 || (silent == 1 && $# == ${#ids[@]}))) || said="$silent node(s) did not report that the journal could not be written. "
  while (($(now_ms) < began + held * 1000)); do sleep 0.1; done
  if (($# == ${#ids[@]})); then
    count=$(acknowledged "$broken")
    ((count == 0)) || said+="$count writes were acknowledged, but no disk could store them. "
    key=$(awk '$5 == "ack" { key = $3 } END { print key }' "$log")
    curl -sf -o /dev/null --max-time 5 "$(http a)/v1/registers/$key?consistency=local" \
      || said+="Reads failed while no disk could be written."
  fi
  ended=$(now_ms)
  for id in "$@"; do
    mend "$id" "$call"
    fired "$id" "$call" || fail "No $call of node $id failed, so the fault did not happen."
  done
  end_measuring "$goal" "$text"
}

# The node must name the file in its log, and then stop or wait.
unreadable() { # GOAL TEXT ID
  local goal=$1 text=$2 id=$3 deadline
  begin_measuring
  kill_hard "$id"
  break_ "$id" pread
  : >"$work/$id.log"
  start "$id"
  deadline=$((SECONDS + held + 20))
  until grep -q 'journal\.db' <(grep -v ' starts: ' "$work/$id.log" || true); do
    ((SECONDS < deadline)) || { said="The node did not name the file. "; break; }
    sleep 0.1
  done
  while (($(now_ms) < began + held * 1000)); do sleep 0.1; done
  if kill -0 "${pids[$id]}" 2>/dev/null; then
    curl -sf -o /dev/null --max-time 2 "$(http "$id")/health/ready" && said+="The node reported that it is ready. "
  else
    wait "${pids[$id]}" && said+="The node stopped with exit code 0. "
    unset "pids[$id]"
  fi
  ended=$(now_ms)
  mend "$id" pread
  fired "$id" pread || fail "No pread of node $id failed, so the fault did not happen."
  [[ -n ${pids[$id]:-} ]] || start "$id"
  end_measuring "$goal" "$text"
}

row "3 nodes, $(date -u '+%F %R'), load $(cut -d' ' -f1 /proc/loadavg)" "during s" "after s" "etcd 3.4 (s)" goal "" "acknowledged writes"
start_all
for call in fsync pwrite; do
  leads=$(leader)
  measure 1.0 "every $call of the leader fails" $call "$leads"
  leads=$(leader)
  measure 0.2 "every $call of a follower fails" $call "$(others "$leads" | sed -n 1p)"
  measure - "every $call of all fails" $call "${ids[@]}"
done
leads=$(leader)
unreadable 0.2 "every pread of a follower fails" "$(others "$leads" | sed -n 1p)"
judge_rows
