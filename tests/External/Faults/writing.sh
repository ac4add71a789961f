# Runs the writers during a fault and evaluates their log. Source this file after cluster.sh.
wrong=0
runs=0

row() { printf '%-34s %8s %8s   %-26s %5s  %-7s %s\n' "$@"; }
judge_rows() { ((wrong == 0)) || fail "a check failed. The last column of the table has the reason."; }

begin_writing() {
  local id all=() deadline=$((SECONDS + 120))
  for id in "${ids[@]}"; do all+=("$id=$(http "$id")"); done
  log=$work/writes-$((++runs))
  python3 "$faults/writer.py" "$log" "${all[@]}" 2>>"$work/writer.err" &
  pids[writer]=$!
  # On a busy machine, the writer may need seconds to start. They must not count as a part of the fault.
  until grep -qs ' ack ' "$log"; do
    kill -0 "${pids[writer]}" 2>/dev/null || fail "the writer exited: $(tail -1 "$work/writer.err")"
    ((SECONDS < deadline)) || fail "no write was acknowledged within 120 s before the fault."
    sleep 0.05
  done
  sleep 2
}

end_writing() {
  kill "${pids[writer]}"
  wait "${pids[writer]}" || fail "the writer exited with code $?: $(tail -1 "$work/writer.err")"
  unset 'pids[writer]'
}

gap() { python3 "$faults/judge.py" gap "$log" "$1" "$2"; }

# Ignores the prefixes `none` and `>` of judge.py.
within() { # TIME GOAL
  awk -v time="$1" -v goal="$2" 'BEGIN { sub(/^(none |>)/, "", time); exit !(time + 0 <= goal) }'
}
