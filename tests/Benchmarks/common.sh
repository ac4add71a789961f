# shellcheck shell=bash
# Error reporting and the quick mode of the benchmark and fault scripts. Other scripts source this file.
# Any command that fails unexpectedly ends the script with a message, also inside a function, a pipeline or a command substitution.
set -Eeuo pipefail
shopt -s inherit_errexit

# Bash ignores the exit code of a command substitution in an argument, as in `echo "$(metric ...)"`. So a subshell signals the script.
quit() { # CODE MESSAGE
  echo "${0##*/}: $2" >&2
  ((BASHPID == $$)) || kill -USR1 $$ 2>/dev/null || true
  exit "$1"
}

fail() { quit 1 "$1"; } # MESSAGE

# Ends a script that cannot run on this machine. quick.sh counts the exit code 77 as skipped.
cannot_run() { # REASON
  echo "SKIPPED: ${0##*/}: $1" >&2
  exit 77
}

require() { command -v "$1" >/dev/null || cannot_run "$1 is needed (Debian: $2)."; } # PROGRAM PACKAGE

on_error() { # CODE COMMAND PIPESTATUS...
  local i place='' what="'$2'"
  for ((i = 1; i < ${#BASH_SOURCE[@]}; i++)); do place+="${place:+, called from }${BASH_SOURCE[i]##*/}:${BASH_LINENO[i - 1]}"; done
  (($# <= 3)) || what="a pipeline (exit codes ${*:3}) near $what"
  quit "$1" "$what failed with exit code $1 at $place."
}

trap 'on_error $? "$BASH_COMMAND" "${PIPESTATUS[@]}"' ERR
trap 'trap "" USR1; exit 1' USR1
trap 'quit 130 "interrupted by SIGINT."' INT
trap 'quit 143 "ended by SIGTERM."' TERM

# QUICK=1 only proves that a script works. The sizes are tiny, and no verdict depends on speed.
is_quick() { [[ ${QUICK:-0} != 0 ]]; }
sized() { if is_quick; then echo "$2"; else echo "$1"; fi; } # FULL QUICK
operations() { sized "$1" 200; } # FULL: the number of operations for one run of `paxos bench`
