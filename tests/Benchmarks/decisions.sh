#!/usr/bin/env bash
# Measures how the time of a backup, and of the copy to a new voter, grows with the number of decisions.
# usage: [CONFIG=FILE] decisions.sh [DECISIONS=4000 40000]...
# shellcheck source-path=SCRIPTDIR
. "$(dirname "$0")/cluster.sh"
(($# > 0)) || set -- "$(sized 4000 20)" "$(sized 40000 40)"

since() { seconds $(($(now_ms) - $1)); } # MS

# A node without data takes the place of c. It votes when it has copied all decisions.
replace() {
  local deadline=$((SECONDS + 1200)) unheard='No other node|nothing to replace'
  # The command is refused until the members have heard the new node. It also fails if the copy takes long, but then the copy goes on.
  for _ in $(seq 50); do
    began=$(now_ms)
    "${paxos[@]}" members replace c --endpoints "$(endpoints a b)" >"$work/replace.log" 2>&1 || true
    grep -qE "$unheard" "$work/replace.log" || break
    sleep 0.2
  done
  ! grep -qE "$unheard" "$work/replace.log" || fail "the members did not hear the new node c."
  until grep -q 'Decisions: this node votes in epoch' "$work/c.log"; do
    if ! is_running c || ((SECONDS >= deadline)); then fail "node c did not take over the decisions: $(cat "$work/replace.log")"; fi
    sleep 0.05
  done
}

start_all
decided=0
for wanted in "$@"; do
  wanted=$(number "$wanted" DECISIONS)
  ((wanted > decided)) || fail "DECISIONS: each number must be larger than the one before it."
  curl -sSf --parallel --parallel-max 64 --no-progress-meter -d value "$(http a)/v1/decisions/name-[$((decided + 1))-$wanted]" >/dev/null
  decided=$wanted

  began=$(now_ms)
  "${paxos[@]}" backup "$work/$wanted.backup" --endpoints "$(endpoints a)" >"$work/backup.log"
  backup=$(since "$began")
  grep -q " $wanted decisions" "$work/backup.log" || fail "the backup does not have $wanted decisions: $(cat "$work/backup.log")"

  kill_hard c
  rm -r "${work:?}/c"
  : >"$work/c.log"
  start c --join
  until curl -sf -o /dev/null "$(http c)/v1/status"; do is_running c || fail "node c has exited."; sleep 0.1; done
  replace
  echo "decisions=$wanted: backup $backup s, copy to a new voter $(since "$began") s"
  until_ready c
done
