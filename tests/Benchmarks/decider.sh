# shellcheck shell=bash disable=SC2034,SC2154 # cluster.sh sets the other variables, and the caller reads these.
# Chooses the client that makes decisions. Other scripts source this file after cluster.sh.
# Environment:
#   CLIENT   the build whose `paxos bench` makes decisions, if PAXOS is too old for --random-names; default: PAXOS

# Sets the array decider to the command that makes new decisions. Returns 1 if that build cannot make random names.
choose_decider() {
  read -ra decider <<<"${CLIENT:-${paxos[*]}}"
  command -v "${decider[0]}" >/dev/null || fail "the program ${decider[0]} does not exist. Check CLIENT."
  local help
  help=$("${decider[@]}" bench --help)
  decider+=(bench --op decide --size 8) # a decision has 30 bytes with its name
  [[ $help == *--random-names* ]] && decider+=(--random-names)
}
numbered_names="Our decisions have numbered names, because this build lacks --random-names. Set CLIENT to a later build."
