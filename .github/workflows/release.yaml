# Tests and builds a tag, and attaches the result to a draft release. See tools/release/README.md.
name: Release

on:
  push:
    tags: ["v*"]

permissions: {}

concurrency: release-${{ github.ref }}

defaults:
  run:
    shell: bash

jobs:
  release:
    runs-on: ${{ vars.RELEASE_RUNNER || 'ubuntu-24.04' }}
    timeout-minutes: 360
    permissions:
      # To create the release. Only the step that does so gets the token.
      contents: write
    steps:
      - uses: actions/checkout@v5
        with:
          # The packages' versions come from the history.
          fetch-depth: 0
          persist-credentials: false

      - run: .ci/start-container

      - name: Check the disk space and the signing key
        env:
          HAS_KEY: ${{ secrets.RELEASE_SIGNING_KEY != '' }}
        run: |
          if [ "$(df --output=avail --block-size=1G . | tail -n 1)" -lt 60 ]; then
            echo "::error::The build needs 60 GiB of free disk space. Set the variable RELEASE_RUNNER to a larger runner."
            exit 1
          fi
          if [ "$HAS_KEY" != true ]; then
            echo "::error::The secret RELEASE_SIGNING_KEY is not set. Set it to an OpenSSH private key without a passphrase."
            exit 1
          fi

      - name: Install what the Makefile does not
        run: .ci/exec apt-get install --yes --no-install-recommends cargo gh

      - run: .ci/exec make deps
      - run: .ci/exec make release-check-tag TAG="$GITHUB_REF_NAME"
      - run: .ci/exec make test
      - run: .ci/exec make image usb
      - name: Make room for the ARM64 build
        run: .ci/exec bash -c 'rm -rf dist/*.raw dist/*.img ~/.cache/cluster-os/{disk-image,lab-root}'
      - run: .ci/exec make image ARCH=arm64

      - name: Check and sign the release
        env:
          KEY: ${{ secrets.RELEASE_SIGNING_KEY }}
        run: |
          trap '.ci/exec rm -f /run/signing-key' EXIT
          printf '%s\n' "$KEY" | .ci/exec sh -c 'umask 077 && cat >/run/signing-key'
          .ci/exec make release SIGNING_KEY=/run/signing-key

      - name: Make room for the sources
        run: .ci/exec bash -c 'rm -rf dist/*.raw ~/.cache/cluster-os/{disk-image,root-tree}*'
      - run: .ci/exec make release-sources
      - run: .ci/exec make release-assets

      - name: Create the draft release
        env:
          GH_TOKEN: ${{ github.token }}
          TAG: ${{ github.ref_name }}
        run: >-
          docker exec --env GH_TOKEN cluster-os-ci
          gh release create "$TAG" --repo "$GITHUB_REPOSITORY" --draft --verify-tag --title "Cluster-OS $TAG"
          --notes-file dist/release/SOURCES.md dist/release-assets/*

      - name: Remove the container
        # A self-hosted runner would keep it.
        if: always()
        run: docker rm --force --volumes cluster-os-ci
