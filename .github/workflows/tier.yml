# Runs the script of a tier. These scripts need Debian 12 and root.
name: tier

on:
  workflow_call:
    inputs:
      script:
        type: string
        required: true
      steps:
        description: The names of the steps to run. Without any, the whole tier runs.
        type: string
        default: ""
      minutes:
        type: number
        required: true

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-latest
    timeout-minutes: ${{ inputs.minutes }}
    container:
      image: debian:12
      # The fault tests create network namespaces and mount small disks. --init reaps the processes that the tests kill.
      options: --privileged --init
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates curl git libicu72 python3
      - uses: actions/checkout@v7
        with:
          # The compatibility gate builds the last release, and reads its pages.
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/setup-go@v7
        with:
          go-version: stable
          cache: false
      # With it, the scripts install the programs that Debian lacks: kube-apiserver, kubectl and actionlint.
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
          generate-run-shell: false
      - run: echo "$STEPS" | xargs bash "$SCRIPT"
        env:
          SCRIPT: ${{ inputs.script }}
          STEPS: ${{ inputs.steps }}
