#!/usr/bin/env bash
# Uses the recipes of Apache Curator while each server of $ZK is killed in turn.
#   ./nodes.sh with 3 ./curator.sh
set -euo pipefail
jars=(/usr/share/java/{zookeeper,curator-client,curator-framework,curator-recipes,guava,slf4j-api,slf4j-nop}.jar)
timeout --verbose 300 java -cp "$(IFS=:; echo "${jars[*]}")" "$(dirname "$0")/CuratorRecipes.java"
