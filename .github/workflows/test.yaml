# Runs `make test` for each change, on both supported versions of Debian.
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
    strategy:
      fail-fast: false
      matrix:
        debian: [12, 13]
    uses: ./.github/workflows/run.yaml
    with:
      name: debian-${{ matrix.debian }}
      debian: ${{ matrix.debian }}
      command: .ci/run
