name: ci

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/tier.yml
    with:
      script: .ci/run
      minutes: 60
