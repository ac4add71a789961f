#!/usr/bin/env bash
# Follows the manual in a fresh clone. It runs the commands as the pages have them, and compares the answers with those on the pages.
# usage: tests/External/Manual/run.sh PART [COMMIT]
#   first-steps  the README, getting-started.md, packages.md, hosting.md, tls.md and flags-and-jobs.md. Uses their ports, and leaves the
#                packages in out/packages
#   specs        the specs of testkit.md and test-akka-cluster.md, and a second version of the packages. Needs out/packages
#   other-apps   the order service, and a file-based app with the newest dependencies. Needs out/packages
#   machines     the self-contained program with TLS on three hosts, which are network namespaces. Needs root
#   cron, logs, backup, token    an operator's recipes, in namespaces. They need root, and PAXOS with the path of a built program
#   COMMIT       the commit to clone. Default: this checkout with its uncommitted changes
# Needs Linux, python3, git, curl and pgrep. The last line is "N passed, N failed".
cd "$(dirname "$0")/../../.." || exit 1
PYTHONPATH=tests/External exec python3 -B -u tests/External/Manual/main.py "$@"
