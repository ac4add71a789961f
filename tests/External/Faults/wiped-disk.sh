#!/usr/bin/env bash
# Tests the loss of a voter's disk. The others must refuse the voter with its empty directory. After `members replace`, the node must copy
# the data and vote again.
. "$(dirname "$0")/inside.sh"
. "$(dirname "$0")/../../Benchmarks/cluster.sh"

step() { printf '%-70s ok\n' "$1"; }
state() { curl -sf --max-time 2 "$(http "$1")/v1/status" | grep -o '"state":"[a-z]*' | head -1 | cut -d'"' -f4; }
write() { curl -s -o /dev/null -w '%{http_code}' --max-time 12 -X PUT -d "$3" "$(http "$1")/v1/registers/$2" || true; } # ID KEY VALUE
client() { "${paxos[@]}" "$@" --endpoints "$(endpoints a b)"; }

until_true() { # WHAT COMMAND...
  local deadline=$((SECONDS + 40))
  until "${@:2}"; do
    ((SECONDS < deadline)) || { tail -n 5 "$work"/*.log >&2; fail "This did not happen within 40 s: $1."; }
    sleep 0.1
  done
}
is_state() { [[ $(state "$1" || true) == "$2" ]]; }
is_written() { [[ $(write "$@") == 20[01] ]]; }

start_all
for i in $(seq 50); do [[ $(write a "key-$i" "$i") == 201 ]] || fail "key-$i was not written."; done
client leader transfer a >/dev/null
step "50 registers are written, a leads"

kill_hard c
rm -rf "$work/c"
mv "$work/c.log" "$work/c.before"
start c
until_true "c is refused" is_state c refused
until_true "c prints that it is refused" grep -q 'refused:' "$work/c.log" # the node checks its state ten times a second
client status 2>/dev/null | grep '^c' || true
step "c restarts with an empty directory, is refused and prints:"
grep -m1 -A2 'refused:' "$work/c.log" | cut -c1-240 | sed 's/^/    /'

kill_hard b
answer=$(write a without-b x)
[[ $answer == 50[34] ]] || fail "a and the wiped c acknowledged a write: HTTP $answer."
answer=$(write c at-c x)
[[ $answer == 503 ]] || fail "the wiped c answered a write with HTTP $answer."
step "b is killed: a and the wiped c are not a quorum, and writes fail"
start b
until_ready b
until_true "a and b serve" is_written a with-b x
step "b is restarted: a and b serve"

kill_hard c
rm -rf "$work/c"
start c --join
until_true "c waits to be added" grep -q 'joining: Waiting' "$work/c.log"
until_true "c is replaced" client members replace c >/dev/null
until_ready c
until_true "c votes" bash -c "$(printf '%q ' "${paxos[@]}") members --endpoints $(http a) | grep -q '^c *voter'"
step "c is a voter again after --join and 'members replace c'"
client members | sed 's/^/    /'

kill_hard b
until_true "a and c serve" is_written c without-b-again x
for i in $(seq 50); do
  for consistency in local linearizable; do
    found=$(curl -sf --max-time 6 "$(http c)/v1/registers/key-$i?consistency=$consistency" || true)
    [[ $found == "$i" ]] || fail "key-$i at c ($consistency) is '$found', not '$i'."
  done
done
step "b is killed: a and c are a quorum, and c holds all 50 registers"
