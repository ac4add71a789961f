#!/usr/bin/env bash
# Checks the alert rules with Prometheus's promtool, which is in Debian's package prometheus. Each rule must fire in a test of rules.yaml.
# usage: tests/External/Alerts/run.sh
set -euo pipefail
cd "$(dirname "$0")"
rules=../../../docs/operations/monitoring/alerts.yaml

promtool check rules "$rules"
promtool test rules rules.yaml
python3 -B moves.py
sed -n 's/.*- alert: //p' "$rules" | while read -r alert; do
  grep -q "alertname=\"$alert\"" rules.yaml || { echo "No test in rules.yaml lets $alert fire." >&2; exit 1; }
done
