# Tests the tests. Start it by hand before a release.
name: mutation

on:
  schedule:
    - cron: "17 5 * * *"
  pull_request:
    paths:
      - src/Paxos.Scenarios/**
      - tests/Verification/**
      - tests/Mutation/**
  workflow_dispatch:

permissions:
  contents: read

jobs:
  mutation:
    uses: ./.github/workflows/tier.yml
    with:
      script: .ci/mutation
      minutes: 360
