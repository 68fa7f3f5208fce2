# Runs `make test` for each change.
name: Test

on:
  push:
    # release.yaml tests the tags.
    branches: ["**"]
  pull_request:

permissions:
  contents: read

concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    uses: ./.github/workflows/run.yaml
    with:
      name: test
      command: .ci/run
