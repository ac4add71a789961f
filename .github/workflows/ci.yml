name: ci

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  ci:
    name: ${{ matrix.name }}
    strategy:
      fail-fast: false
      # TierTests checks that each step of the tier is in one job.
      matrix:
        include:
          - name: quick
            steps: audit first-tier lint runner alerts format structure layers recorded-bugs protocol models simulators released-examples
          - name: specs
            steps: actors coordination hosting testkit testkit-cluster repeated-seed zookeeper quick-specs-on-raft main-specs-on-sql
          - name: processes
            steps: node security generated-clients zookeeper-clients web-ui
          - name: apps
            steps: manual packages samples fixed-campaign
    uses: ./.github/workflows/tier.yml
    with:
      script: .ci/run
      steps: ${{ matrix.steps }}
      minutes: 75
