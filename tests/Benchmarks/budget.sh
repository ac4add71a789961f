#!/usr/bin/env bash
# Measures the microseconds that a write spends in each stage, with one client and with 256.
# usage: [CONFIG=FILE] budget.sh
. "$(dirname "$0")/cluster.sh"
require python3 python3

start_all
for id in "${ids[@]}"; do scrape before "$id"; done # starts the histograms
bench --clients 256 --total "$(operations 100000)" >/dev/null # warm-up: .NET optimizes the nodes' code
leads=$(leader)
for load in "1 5000" "256 100000"; do
  read -r clients total <<<"$load"
  metrics before
  bench --clients "$clients" --total "$(operations "$total")" --json >"$work/result.$clients"
  metrics after
  python3 "$here/budget.py" "$work" "$leads" "$clients" "${ids[@]}" >"$work/budget.$clients"
done
cat "$work/budget.1"
echo
cat "$work/budget.256"
