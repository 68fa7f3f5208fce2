# Runs the checks that need KVM, or downloads from outside the package registries.
name: Weekly

on:
  schedule:
    - cron: "23 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: weekly-${{ github.ref }}
  cancel-in-progress: true

jobs:
  k3s:
    uses: ./.github/workflows/run.yaml
    with:
      name: k3s
      command: make test-k3s

  guests:
    strategy:
      fail-fast: false
      matrix:
        # Four guests do not fit, which rules out smoke and storage.
        include:
          - { name: power-cuts, only: power/power power/pods power/shutdown power/status }
          - { name: backups, only: power/backup power/backup-databases power/disks }
          - { name: maintenance, only: power/half-dead power/maintenance }
          - { name: data-safety, only: data-safety }
          - { name: notebooks, only: jupyter pool }
    uses: ./.github/workflows/run.yaml
    with:
      name: ${{ matrix.name }}
      # Three guests of the default 6 GiB would exceed the runner's 16.
      command: make test-cluster ONLY="${{ matrix.only }}" DRIVER=qemu CLUSTER_OS_VM_ACCEL=kvm CLUSTER_OS_VM_MEMORY=4096

  vm:
    uses: ./.github/workflows/run.yaml
    with:
      name: vm
      command: make test-vm-all CLUSTER_OS_VM_ACCEL=kvm

  ubuntu:
    uses: ./.github/workflows/run.yaml
    with:
      name: ubuntu
      # Debian 13 has no Packer.
      command: >-
        echo deb http://deb.debian.org/debian bookworm main >/etc/apt/sources.list.d/bookworm.list &&
        apt-get update && apt-get install --yes --no-install-recommends packer &&
        make install-prereqs packer-packages packer-build TEMPLATE=ubuntu KUBERNETES=k3s ACCELERATOR=kvm
