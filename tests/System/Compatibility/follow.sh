#!/usr/bin/env bash
# Follows the manual of the last release, with its upgrade steps applied, in a clone that has the sources of this checkout.
# The scripts that follow it are the release's too, because they know the layout of its pages.
# usage: tests/System/Compatibility/follow.sh PART...    tests/External/Manual/run.sh lists the parts, and what they need
# The parts specs and other-apps need first-steps before them. The last line is "N passed, N failed".
set -euo pipefail
[ $# -gt 0 ] || { echo "usage: tests/System/Compatibility/follow.sh PART..." >&2; exit 2; }
cd "$(dirname "$0")/../../.."

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
clone=$scratch/clone
python3 -B tests/System/Compatibility/upgrade.py "$scratch/release" >/dev/null
git clone --quiet --no-checkout . "$clone"
git -C "$clone" reset --quiet "$(git rev-parse HEAD)"
git ls-files -z --cached --others --exclude-standard | tar -c --null --ignore-failed-read -T - | tar -x -C "$clone"
# Without docs/reference/openapi.json and the sources in src, which are parts of the product.
(cd "$scratch/release" && tar -c --exclude=openapi.json README.md docs hocon tests/External src/Samples/*/README.md) | tar -x -C "$clone"

passed=0 failed=0
for part in "$@"; do
  echo "==== $part"
  if bash "$clone/tests/External/Manual/run.sh" "$part"; then passed=$((passed + 1)); else failed=$((failed + 1)); fi
done
echo "$passed passed, $failed failed"
((failed == 0))
