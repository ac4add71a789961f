#!/usr/bin/env bash
# Replaces the outdated pods of kubernetes.yaml one at a time, and waits until the cluster has settled. You can interrupt and rerun it.
# usage: [NAMESPACE=paxos] [TIMEOUT_SECONDS=900] rollout.sh    The timeout is for each pod.
# Needs curl, and kubectl with the right to get the StatefulSet and the secret paxos-admin, and to get, list, delete and port-forward pods.
set -uo pipefail
namespace=${NAMESPACE:-paxos} timeout=${TIMEOUT_SECONDS:-900}
forwarder='' reason='' reported='' next=''

fail() { echo "rollout.sh: $*" >&2; exit 1; }
kube() { kubectl --namespace "$namespace" "$@" 2>"$work/error"; }

stop_forwarder() {
  [[ -z $forwarder ]] || { kill "$forwarder"; wait "$forwarder"; } 2>/dev/null
  forwarder=''
}

# Prints a line for the StatefulSet, and then one for each pod.
snapshot() {
  local pod='{.metadata.name},{.metadata.labels.controller-revision-hash},{.status.phase},'
  pod+='{.status.conditions[?(@.type=="Ready")].status},{.metadata.deletionTimestamp},{.metadata.uid}'
  kube get statefulset paxos --request-timeout=20s \
    -o 'jsonpath={.metadata.generation},{.status.observedGeneration},{.spec.replicas},{.status.updateRevision}{"\n"}' &&
    kube get pods --request-timeout=20s -l app=paxos,statefulset.kubernetes.io/pod-name -o "jsonpath={range .items[*]}$pod{\"\\n\"}{end}"
}

fetch_certificate() {
  local file
  for file in tls.crt tls.key ca.crt; do
    [[ -s $work/$file ]] && continue
    kube get secret paxos-admin --request-timeout=20s -o "go-template={{index .data \"$file\" | base64decode}}" >"$work/part" || return 1
    mv "$work/part" "$work/$file"
  done
}

# Writes the pod's status to $work/status, if the pod is ready. Kubernetes calls a pod ready for a while after its machine has failed.
fetch_status() { # POD
  local port='' limit=$((SECONDS + 20)) result=1
  : >"$work/forward"
  kubectl --namespace "$namespace" port-forward --address 127.0.0.1 "pod/$1" :8080 >"$work/forward" 2>"$work/error" &
  forwarder=$!
  while [[ -z $port ]] && ((SECONDS < limit)) && kill -0 "$forwarder" 2>/dev/null; do
    sleep 0.2
    port=$(sed -n 's/^Forwarding from 127.0.0.1:\([0-9]*\) .*/\1/p' "$work/forward")
  done
  if [[ -n $port ]]; then
    curl --silent --show-error --fail --fail-early --ipv4 --max-time 10 --noproxy localhost \
      --cacert "$work/ca.crt" --cert "$work/tls.crt" --key "$work/tls.key" \
      -o /dev/null "https://localhost:$port/health/ready" -o "$work/status" "https://localhost:$port/v1/status" 2>"$work/error"
    result=$?
  fi
  stop_forwarder
  return "$result"
}

# Sets $next to the pod that may be deleted, or to nothing if the rollout is complete. Fails with a $reason if the rollout must wait.
plan() {
  local before generation observed replicas wanted pod revision phase is_ready deleted count=0 ready='' unready='' broken='' pending=''
  next=''
  before=$(snapshot) || { reason="kubectl has failed: $(<"$work/error")"; return 1; }
  {
    IFS=, read -r generation observed replicas wanted
    while IFS=, read -r pod revision phase is_ready deleted _; do
      count=$((count + 1))
      if [[ $is_ready == True && -z $deleted ]]; then ready+=" $pod"; else unready+=" $pod"; fi
      [[ $revision != "$wanted" && -z $deleted ]] || continue
      next=$pod
      [[ $is_ready == True ]] || broken=$pod
      [[ $phase != Pending ]] || pending=$pod
    done
  } <<<"$before"
  [[ $generation == "$observed" ]] || { reason="the StatefulSet controller has not seen the last change"; return 1; }
  # A pod that has never started is in no quorum.
  [[ -z $pending ]] || { next=$pending; return 0; }
  ((count == replicas)) || { reason="there are $count pods instead of $replicas"; return 1; }
  # A running pod may vote although it is not ready, so it is deleted only if all others are ready.
  [[ -z $unready || $unready == " $broken" ]] || { reason="not ready:$unready"; return 1; }
  next=${broken:-$next}

  fetch_certificate || { reason="the secret paxos-admin is not readable: $(<"$work/error")"; return 1; }
  for pod in $ready; do
    fetch_status "$pod" || { reason="$pod does not confirm that it is ready: $(<"$work/error")"; return 1; }
    # The cluster may be unable to settle until the broken pod is replaced.
    [[ -z $broken ]] || continue
    grep -q '"settled": *true' "$work/status" || { reason="$pod says that the cluster has not settled"; return 1; }
    # After a scale-down, a voter may have no pod.
    ! grep -q '"isHeard": *false' "$work/status" || { reason="$pod does not reach all members"; return 1; }
  done
  [[ $(snapshot) == "$before" ]] || { reason="the pods have changed during the check"; return 1; }
}

[[ $# == 0 && $timeout =~ ^[1-9][0-9]*$ ]] || fail "usage: [NAMESPACE=paxos] [TIMEOUT_SECONDS=900] rollout.sh"
type kubectl curl >/dev/null || fail "Install kubectl and curl."
work=$(mktemp -d) || exit 1
trap 'stop_forwarder; rm -rf "$work"' EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

strategy=$(kube get statefulset paxos --request-timeout=20s -o 'jsonpath={.spec.updateStrategy.type}') || fail "$(<"$work/error")"
[[ $strategy == OnDelete ]] || fail "The update strategy is $strategy, so Kubernetes deletes pods too. Set it to OnDelete."

deadline=$((SECONDS + timeout))
while true; do
  if plan; then
    [[ -n $next ]] || break
    echo "Replacing $next"
    kube delete pod "$next" --request-timeout=20s --wait=false --ignore-not-found >/dev/null || fail "$(<"$work/error")"
    deadline=$((SECONDS + timeout)) reported=''
  else
    [[ $reason == "$reported" ]] || echo "Waiting: $reason"
    reported=$reason
    ((SECONDS < deadline)) || fail "Timed out after $timeout s: $reason. Check 'kubectl -n $namespace describe pods'" \
      "and 'paxos status', remove the cause, and run this script again."
  fi
  sleep 2
done
echo "All pods are up to date and ready, and the cluster has settled."
