#!/usr/bin/env bash
# Installs conda-forge's builds of Kubernetes and etcd into out/kubernetes, if a program is missing. Debian 12 has no kube-apiserver.
# usage: setup.sh
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
PATH=$PWD/out/kubernetes/bin:$PATH

fail() { echo "$1" >&2; exit 1; }
is_installed() { type kube-apiserver kube-controller-manager kubectl etcd >/dev/null 2>&1; }

! is_installed || exit 0
command -v micromamba >/dev/null || fail "Install micromamba, or kube-apiserver, kube-controller-manager, kubectl and etcd."
micromamba create --yes --quiet --prefix "$PWD/out/kubernetes" --channel conda-forge kubernetes-server kubernetes-client etcd
is_installed || fail "micromamba cannot install Kubernetes and etcd."
