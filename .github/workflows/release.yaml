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
      # To create the release. Only the last step gets the token.
      contents: write
    container:
      image: debian:13
      # The tests boot containers, and the image build mounts file systems.
      options: --privileged --init
      volumes:
        # Overlay mounts cannot use the container's own file system.
        - /tmp
        - /var/tmp
        - /var/lib/cluster-os-lab
        # The lab loads br_netfilter.
        - /lib/modules:/lib/modules:ro
        - /usr/local/lib/android:/unused/android
        - /usr/local/.ghcup:/unused/ghcup
        - /usr/share/dotnet:/unused/dotnet
        - /usr/share/swift:/unused/swift
        - /opt/hostedtoolcache:/unused/tools
    steps:
      - name: Delete the hosted runner's preinstalled SDKs
        if: runner.environment == 'github-hosted'
        run: find /unused -mindepth 2 -delete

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
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates cargo gh git make
          git config --system --add safe.directory "$GITHUB_WORKSPACE"

      - uses: actions/checkout@v5
        with:
          # The packages' versions come from the history.
          fetch-depth: 0
          persist-credentials: false

      - run: make deps
      - run: make release-check-tag
        env:
          TAG: ${{ github.ref_name }}
      - run: make test
      - run: make image usb
      - name: Make room for the ARM64 build
        run: rm -rf dist/*.raw dist/*.img ~/.cache/cluster-os/{disk-image,lab-root}
      - run: make image ARCH=arm64

      - name: Check and sign the release
        env:
          KEY: ${{ secrets.RELEASE_SIGNING_KEY }}
        run: |
          key="$RUNNER_TEMP/signing-key"
          trap 'rm -f "$key"' EXIT
          (umask 077 && printf '%s\n' "$KEY" >"$key")
          unset KEY
          make release SIGNING_KEY="$key"

      - name: Make room for the sources
        run: rm -rf dist/*.raw ~/.cache/cluster-os/{disk-image,root-tree}*
      - run: make release-sources
      - run: make release-assets

      - name: Create the draft release
        env:
          GH_TOKEN: ${{ github.token }}
          TAG: ${{ github.ref_name }}
        run: >-
          gh release create "$TAG" --repo "$GITHUB_REPOSITORY" --draft --verify-tag --title "Cluster-OS $TAG"
          --notes-file dist/release/SOURCES.md dist/release-assets/*
