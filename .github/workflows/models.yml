# The large model checks are deterministic. So they run only if their inputs change, and at night.
name: models

on:
  push:
    branches: [main]
    paths:
      - src/Paxos.Protocol/**
      - src/Paxos.Scenarios/**
      - tests/Verification/**
      - tests/Unit/Paxos.Verification.Tests/ModelChecking/**
  pull_request:
    paths:
      - src/Paxos.Protocol/**
      - src/Paxos.Scenarios/**
      - tests/Verification/**
      - tests/Unit/Paxos.Verification.Tests/ModelChecking/**

permissions:
  contents: read

jobs:
  models:
    uses: ./.github/workflows/tier.yml
    with:
      script: .ci/run
      steps: large-models
      minutes: 90
