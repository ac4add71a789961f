#!/usr/bin/env bash
# Tests how a node reacts to a damaged file. Each try stops node c, flips one bit in a file or removes its end, and restarts the node. Then
# one of these must happen:
# - the node serves, and has the same registers and decisions as the others
# - the node refuses to serve, and names the damaged file
# - the others know that the node has an older copy.
# usage: [VERBOSE=1] damaged-files.sh [TRIES=40] [SEED=1] [FILE]
#   FILE  identity, journal.db, journal.db-wal, decisions.db, decisions.db-wal, journal (the newest segment) or snapshot. Default: all.
. "$(dirname "$0")/inside.sh"
faults=$(cd "$(dirname "$0")" && pwd)
options=(--config "$faults/small-snapshots.conf")
. "$faults/../../Benchmarks/cluster.sh"
tries=$(number "${1:-40}" TRIES)
seed=$(number "${2:-1}" SEED)
decided=600
bound=30 # seconds within which a node must serve or name the file

command -v python3 >/dev/null || { skipped "damaged files" "python3 is missing"; exit 0; }
declare -A tried=() harmless=() refused=() old=() failed=()

registers() { curl -sf --max-time 5 "$(http "$1")/v1/registers?prefix=&limit=1000&consistency=local" || true; }
decisions() { curl -sf --fail-early --max-time 6 -w ' %{http_code}\n' "$(http "$1")/v1/decisions/decided-[1-$decided]" || true; }
said() { curl -sf --max-time 2 "$(http c)/v1/status" || true; curl -s --max-time 2 "$(http c)/health/ready" || true; cat "$work/c.log"; }

names() { # FILE: prints why node c refuses to serve. Fails if the node gives no valid reason.
  local what
  what=$(said)
  if grep -q "$1" <<<"$what"; then echo refused; elif grep -q 'is an older copy' <<<"$what"; then echo "refused as old"; else return 1; fi
}

outcome() { # FILE
  local deadline=$((SECONDS + bound)) since=
  while ((SECONDS < deadline)); do
    kill -0 "${pids[c]}" 2>/dev/null || { names "$1" || echo "ended without naming the file"; return; }
    curl -sf -o /dev/null --max-time 2 "$(http c)/health/ready" && { echo serves; return; }
    if curl -sf --max-time 2 "$(http c)/v1/status" | grep -qE '"state":"(refused|failed)"'; then
      names "$1" && return
      since=${since:-$SECONDS}
      ((SECONDS < since + 3)) || { echo "refused without naming the file"; return; }
    fi
    sleep 0.1
  done
  names "$1" || echo "neither served nor named the file within $bound s"
}

# Compares c with a, after c has applied all commands.
judge_values() { # FILE
  local deadline=$((SECONDS + 20)) here there
  until here=$(registers c) there=$(registers a) && [[ -n $here && $here == "$there" ]]; do
    ((SECONDS < deadline)) || {
      cp "$work/c.log" "$work/differs-$try.log"
      echo "the registers of c and a still differ after 20 s: c applied $(try_status c applied || echo unknown)," \
        "a applied $(try_status a applied || echo unknown)," \
        "$(said | grep -o '"reason":"[^"]*' | head -1 || true)" \
        "$(diff <(tr '}' '\n' <<<"$here") <(tr '}' '\n' <<<"$there") | grep -c '^<' || true) items differ"
      return
    }
    sleep 0.1
  done
  # A damaged decision is found when it is read. The node may then fail the call, but must not answer with another value, or with none.
  here=$(decisions c)
  if awk '$0 != "value-" NR " 200" && $0 !~ /^ (000|5..)$/ { wrong = 1 } END { exit !wrong }' <<<"$here"; then
    echo "c has a wrong decision"
  elif [[ $here == *"value-$decided 200" ]]; then
    echo harmless
  else
    names "$1" || echo "c cannot read a decision, and does not name the file"
  fi
}

# After a failed try, the contents of the node's disk are unknown.
begin_anew() {
  local deadline=$((SECONDS + 60))
  rm -rf "$work/c" "$work/whole"
  start c --join
  until "${paxos[@]}" members replace c --endpoints "$(endpoints a b)" >/dev/null 2>&1; do
    ((SECONDS < deadline)) || fail "c could not be replaced within 60 s."
    sleep 0.2
  done
  until_ready c
  until_applied c "$(status a applied)"
  kill_hard c
  cp -r "$work/c" "$work/whole"
}

start_all
"${paxos[@]}" bench --op write --clients 8 --size 300 --keys 300 --total 3000 --endpoints "$(endpoints a b c)" >/dev/null
decide() { for i in $(seq "$1" "$2"); do curl -sSf -o /dev/null -d "value-$i" "$(http c)/v1/decisions/decided-$i"; done; } # FIRST LAST
# An orderly stop moves the decisions into decisions.db. The last one stays in its write-ahead log.
decide 1 $((decided - 1))
kill "${pids[c]}"
wait "${pids[c]}"
start c
until_ready c
decide "$decided" "$decided"
"${paxos[@]}" leader transfer a --endpoints "$(endpoints a b c)" >/dev/null
until_applied c "$(status a applied)"
[[ -n $(registers a) && $(registers c) == "$(registers a)" ]] || fail "Nodes a and c differ before any file is damaged."
kill_hard c
cp -r "$work/c" "$work/whole"

for ((try = 0; try < tries; try++)); do
  rm -rf "$work/c"
  cp -r "$work/whole" "$work/c"
  : >"$work/c.log"
  files=("$work"/c/identity "$work"/c/{journal,decisions}.db{,-wal} "$(ls "$work"/c/snapshots/*.snapshot | sort -V | tail -1)")
  [[ ! -d $work/c/segments ]] || files+=("$(printf '%s\n' "$work"/c/segments/*.journal | tail -1)")
  # A database that has not been written to since its last checkpoint has an empty write-ahead log, or none.
  mapfile -t files < <(find "${files[@]}" -size +0 2>/dev/null | grep -E "[/.]${3:-.*}\$" || true)
  ((${#files[@]})) || fail "Node c has no file ${3:-} with contents."
  file=${files[try % ${#files[@]}]}
  kind=flip
  ((try / ${#files[@]} % 4 < 3)) || kind=truncate
  name=$(basename "$file")
  column=$name
  [[ $name != *.snapshot ]] || column=snapshot
  [[ $name != *.journal ]] || column=segment
  cp "$file" "$work/undamaged"
  where=$(python3 "$faults/damage.py" "$file" "$kind" "$seed-$try")
  start c
  found=$(outcome "${name%-wal}")
  [[ $found != serves ]] || found=$(judge_values "${name%-wal}")
  # The node may have stopped already.
  kill -9 "${pids[c]}" 2>/dev/null || true
  wait "${pids[c]}" 2>/dev/null || true
  unset 'pids[c]'
  tried[$column]=$((${tried[$column]:-0} + 1))
  case $found in
    harmless) harmless[$column]=$((${harmless[$column]:-0} + 1)) ;;
    "refused as old") old[$column]=$((${old[$column]:-0} + 1)) ;;
    refused) refused[$column]=$((${refused[$column]:-0} + 1)) ;;
    *)
      failed[$column]=$((${failed[$column]:-0} + 1))
      echo "FAILED: $column, $where (try $try, seed $seed): $found"
      tail -15 "$work/c.log" | cut -c1-300 | sed 's/^/    /'
      ;;
  esac
  [[ $found == harmless || $found == refused* && $found != *without* ]] || begin_anew
  [[ -z ${VERBOSE:-} ]] || echo "$column, $where: $found"
  # The files that the node has served from are now the last good files, except for a damaged snapshot that it has not repaired yet.
  if [[ $found == harmless ]]; then
    rm -rf "$work/whole"
    cp -r "$work/c" "$work/whole"
    [[ $column != snapshot || ! -f $work/whole/snapshots/$name ]] || cp "$work/undamaged" "$work/whole/snapshots/$name"
  fi
done

printf '%-16s %6s %9s %20s %20s %8s\n' "damaged file" tried harmless "refused, file named" "refused, older copy" failure
for column in identity journal.db journal.db-wal decisions.db decisions.db-wal segment snapshot; do
  printf '%-16s %6d %9d %20d %20d %8d\n' "$column" "${tried[$column]:-0}" "${harmless[$column]:-0}" "${refused[$column]:-0}" \
    "${old[$column]:-0}" "${failed[$column]:-0}"
done
((${#failed[@]} == 0)) || fail "node c mishandled a damaged file: ${!failed[*]}. See the lines with FAILED."
