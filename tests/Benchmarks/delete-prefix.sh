#!/usr/bin/env bash
# Measures how long the deletion of a large prefix holds up another client's writes.
# usage: [CONFIG=FILE] delete-prefix.sh [KEYS=1000000]
# shellcheck source-path=SCRIPTDIR
. "$(dirname "$0")/cluster.sh"
keys=$(number "${1:-$(operations 1000000)}" KEYS)
writes=$(sized 2000 20)

write() { # FILE: gets the latency of each write in seconds
  curl -sSf -X PUT -d value -w '%{stderr}%{time_total}\n' "$(http a)/v1/registers/other/[1-$writes]" 2>"$1"
}
longest_ms() { sort -g | tail -1 | awk '{ printf "%.0f", $1 * 1000 }'; }

start_all
bench --clients 256 --total "$keys" --keys "$keys" >&2
write "$work/warm-up"
write "$work/before"
: >"$work/during"
write "$work/during" &
writer=$!
until (($(wc -l <"$work/during") > 0)); do sleep 0.01; done
first=$(wc -l <"$work/during")
took=$(curl -sSf -X DELETE -o "$work/deleted" -w '%{time_total}\n' "$(http b)/v1/registers?prefix=bench/" | longest_ms)
last=$(($(wc -l <"$work/during") + 2)) # the writer's node may apply the deletion a little later
is_quick || ((last < writes)) || fail "the writes ended before the deletion."
wait "$writer"
grep -q ":$keys}" "$work/deleted" || fail "not all $keys keys were deleted: $(cat "$work/deleted")"
echo "delete-prefix keys=$keys: took $took ms; longest other write meanwhile $(sed -n "$first,${last}p" "$work/during" | longest_ms) ms," \
  "of $writes before $(longest_ms <"$work/before") ms, of $writes from then on $(longest_ms <"$work/during") ms"
