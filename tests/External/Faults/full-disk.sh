#!/usr/bin/env bash
# Tests a cluster under load while disks are full: the leader's, a follower's, and all three. The script checks that:
# - the other nodes continue to serve
# - a node with a full disk is not ready and reports the reason
# - if all disks are full, writes fail with an HTTP error and reads still work
# - the cluster serves again when there is space, with every acknowledged write
. "$(dirname "$0")/inside.sh"
faults=$(cd "$(dirname "$0")" && pwd)
. "$faults/../../Benchmarks/cluster.sh"
. "$faults/writing.sh"
held=8 after=5

[[ -n $inside ]] || { skipped "full disk" "it needs root and a separate mount namespace (unshare)"; exit 0; }
command -v python3 >/dev/null || { skipped "full disk" "python3 is missing"; exit 0; }
for id in "${ids[@]}"; do
  mkdir "$work/$id"
  mount -t tmpfs -o size=48m none "$work/$id" 2>/dev/null || { skipped "full disk" "no tmpfs can be mounted"; exit 0; }
done

trap 'code=$?; umount -l "$work"/[abc] 2>/dev/null || true; end $code' EXIT

fill() { cat /dev/zero >"$work/$1/ballast" 2>/dev/null || true; }
free_again() { rm "$work/$1/ballast"; }

# A node reports a full disk at once, but its writes fail only when the journal has used the space that it had reserved. So this waits for
# the report of the journal, which can take longer than `held`.
until_it_says() { # ID
  local deadline=$((SECONDS + 2 * held))
  until curl -s --max-time 2 "$(http "$1")/health/ready" | grep -q 'disk of the journal .* is full'; do
    ((SECONDS < deadline)) || return 1
    sleep 0.1
  done
}

measure() { # GOAL TEXT ID...
  local goal=$1 text=$2 id silent=0 answer key began ended during afterwards checked verdict=met said= urls=()
  shift 2
  for id in "${ids[@]}"; do until_ready "$id"; urls+=("$(http "$id")"); done
  begin_writing
  began=$(now_ms)
  for id in "$@"; do fill "$id"; done
  for id in "$@"; do until_it_says "$id" || silent=$((silent + 1)); done
  # Without a quorum, one node may have nothing left to write, and stay silent.
  ((silent == 0 || (silent == 1 && $# == ${#ids[@]}))) || said="$silent node(s) did not report that the disk is full. "
  if (($# == ${#ids[@]})); then
    sleep 1
    answer=$(curl -s -o /dev/null -w '%{http_code}' --max-time 10 -X PUT -d x "$(http a)/v1/registers/full" || true)
    [[ $answer == 50[34] ]] || said+="A write with all disks full returned HTTP $answer. "
    key=$(awk '$5 == "ack" { key = $3 } END { print key }' "$log")
    curl -sf -o /dev/null --max-time 5 "$(http a)/v1/registers/$key?consistency=local" || said+="Reads failed with all disks full."
  fi
  while (($(now_ms) < began + held * 1000)); do sleep 0.1; done
  ended=$(now_ms)
  for id in "$@"; do free_again "$id"; done
  sleep "$after"
  during=$(gap "$began" "$ended") afterwards=$(gap "$ended" $((ended + after * 1000)))
  for id in "${ids[@]}"; do until_ready "$id"; done
  end_writing
  checked=$(python3 "$faults/judge.py" check "$log" "${urls[@]}" 2>&1 | tail -1) || wrong=1
  [[ -z $said ]] || wrong=1
  if [[ $goal == - ]]; then verdict=; else within "$during" "$goal" && within "$afterwards" "$goal" || verdict=MISSED; fi
  row "$text" "$during" "$afterwards" "-" "$goal" "$verdict" "$checked${said:+; $said}"
}

row "3 nodes, $(date -u '+%F %R'), load $(cut -d' ' -f1 /proc/loadavg)" "during s" "after s" "etcd 3.4 (s)" goal "" "acknowledged writes"
start_all
leads=$(leader)
measure 1.0 "the leader's disk full, then freed" "$leads"
leads=$(leader)
measure 0.2 "a follower's disk full, then freed" "$(others "$leads" | sed -n 1p)"
measure - "all disks full, then freed" "${ids[@]}"
judge_rows
