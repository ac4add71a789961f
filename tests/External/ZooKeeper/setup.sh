#!/usr/bin/env bash
# Installs Apache ZooKeeper 3.8 and its clients in C, Java and Python from the packages of Debian 12. Needs root.
set -euo pipefail
packages=(
  zookeeper zookeeper-bin libcurator-recipes-java libslf4j-java openjdk-17-jdk-headless
  python3-kazoo python3-mock python3-objgraph python3-pytest python3-pytest-timeout
)
if ! dpkg -s "${packages[@]}" >/dev/null 2>&1; then
  apt-get update -qq
  DEBIAN_FRONTEND=noninteractive apt-get -o DPkg::Lock::Timeout=600 install -y -qq --no-install-recommends "${packages[@]}" >/dev/null
fi
