# Each target runs one command. The logic belongs in the script that it calls.
SHELL := /bin/bash
# Node 26 and all tools come with the workspace (npm ci). After a plain "su", PATH lacks the sbin directories.
export PATH := $(CURDIR)/node_modules/.bin:$(PATH):/usr/sbin:/sbin
# Nx forces colors, which would end up in the output that builds and scenarios parse.
unexport FORCE_COLOR

NODES ?= 3
# Can be set only on the command line.
FEATURES =
FILES =
BRIDGE =
DRIVER =
LAB =
GREP =
AGAIN =
# Can be set only on the command line, because CONFIG is a common name in the environment.
CONFIG =
export CONFIG
# amd64 (default) or arm64. Can be set only on the command line, like CONFIG. The build tools read CLUSTER_OS_ARCH.
ARCH =
export CLUSTER_OS_ARCH = $(ARCH)
# Only these targets can work for another architecture. Tests and labs run this host's.
CROSS_TARGETS = deps node image k3s-program release release-sources release-assets verify-prereqs install-prereqs
ifneq ($(filter-out amd64,$(ARCH)),)
$(foreach goal,$(filter-out $(CROSS_TARGETS),$(MAKECMDGOALS)),$(error "make $(goal)" runs only for amd64. Leave out ARCH=$(ARCH), or use it with "make node" or "make image"))
endif
# kubeadm (default) or k3s. The build tools and the lab read it from the environment.
ifeq ($(origin KUBERNETES),command line)
$(if $(filter-out kubeadm k3s,$(KUBERNETES)),$(error KUBERNETES must be kubeadm or k3s, not "$(KUBERNETES)"))
endif

.DEFAULT_GOAL := help
# apt and npm must not run at the same time.
.NOTPARALLEL:
.PHONY: help help-all deps debian-packages node node-image cluster lab-update lab-mirror down test test-cluster fmt lint bench bench-formation bench-kube bench-operator bench-membership bench-gossip bench-mesh bench-mesh-vm bench-slurm-failover bench-slurm-throughput bench-control-plane bench-storage bench-snapshots bench-jupyter bench-environments bench-stick clean \
	go k3s-program test-k3s bench-addons bench-mpi bench-pool bench-flush bench-home bench-shutdown bench-backup bench-backup-scale test-full test-slurm test-compat test-conformance test-vm-integration test-chaos test-long test-upgrade test-vm test-vm-5 vm-status vm-info vm-stop vm-clean \
	image usb check-config test-usb test-usb-disks test-usb-pcs test-netboot test-arm64 test-vlan bench-netboot test-vm-all test-vm-jobs test-vm-storage release release-check-tag release-sources release-assets verify-prereqs install-prereqs packer-validate packer-packages packer-build

# "make help" shows these. "make help-all" shows every target that has a description, under the heading above it.
COMMON_TARGETS = usb image node cluster down test fmt lint clean help-all

##@ Help

help: ## Show the common targets
	@for target in $(COMMON_TARGETS); do \
	  awk -F ':.*## ' -v target=$$target '$$1 == target { printf "  make %-12s %s\n", $$1, $$2 }' $(MAKEFILE_LIST); \
	done

help-all: ## Show every target, by group
	@awk -F ':.*## ' '/^##@ / { printf "%s%s\n", groups++ ? "\n" : "", substr($$0, 5) } \
	  /^[a-z0-9-]+:.*## / { printf "  make %-24s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

##@ Set up this host

deps: check-host debian-packages node_modules go ## Install missing dependencies: Debian packages and npm (as root), the workspace's tools, Go

verify-prereqs: ## Check that this host can build and test Cluster-OS
	@tools/prereqs/verify.sh

install-prereqs: ## Install what verify-prereqs reports as missing (as root)
	@tools/prereqs/install.sh

##@ Build

node: deps $(if $(filter k3s,$(KUBERNETES)),k3s-program) ## Build a node's Debian packages; ARCH=arm64 cross-builds them; KUBERNETES=k3s selects k3s, also for image, usb and cluster
	@tools/deps/build.sh

node-image: node ## Build the container image of a node, for docker and podman (as root)
	node tools/images/build-node.ts

image: node ## Build a node's disk images: dist/cluster-os-node.qcow2, .raw and .raw.gz (as root)
	@tools/disk-image/build.sh image

usb: check-host check-config node ## Build the installer stick and ISO in dist/, with CONFIG=<file> as their cluster-os.yaml (as root)
	@tools/disk-image/build.sh usb "$$CONFIG"

release: node_modules ## Collect packages, images, installer, upgrade bundle (DEBIAN=1: with Debian updates), checksums and SBOM; ALL_KUBERNETES=1 adds every Kubernetes version; SIGNING_KEY=<file> signs them
	node tools/release/main.ts

release-check-tag: node_modules ## Check that this checkout is the release TAG=v<version>
	node tools/release/tag.ts

release-sources: node_modules go ## Download the sources of dist/release (SIZE_ONLY=1: only report their size)
	node tools/release/sources/main.ts

release-assets: node_modules ## Put the release and its sources into dist/release-assets, in files under 2 GiB
	node tools/release/assets.ts

packer-validate: ## Check the Packer templates
	tools/packer/validate.sh

packer-packages: node ## Build the packages that packer-build installs; TEMPLATE=ubuntu needs KUBERNETES=k3s
	node tools/deb/build.ts cluster-os-image

packer-build: ## Build an image with Packer: TEMPLATE=debian, gpu or ubuntu
	tools/packer/build.sh

clean: ## Remove build and test output (caches in ~/.cache/cluster-os stay)
	rm -rf dist .nx */dist */*/dist

##@ Run a lab

# With feature packages and less than one core per machine, the default timeouts are too short. A driver may need still longer ones.
SLOW_NODES = $(shell [ "$(FEATURES)" = none ] || [ "$$(nproc)" -ge $(NODES) ] || echo CLUSTER_OS_LAB_TIMEOUT_SCALE=3)

# "cluster-os up" builds the packages that the lab needs.
cluster: deps $(if $(filter k3s,$(KUBERNETES)),k3s-program) ## Boot NODES machines (default 3) on this host as a cluster with FEATURES (default all) and DRIVER (nspawn, uml or qemu), then run an MPI job
	$(SLOW_NODES) cluster-os up --nodes $(NODES) $(addprefix --driver ,$(DRIVER)) $(addprefix --features ,$(FEATURES)) $(addprefix --storage-sizes ,$(STORAGE_SIZES)) $(addprefix --bridge ,$(BRIDGE)) --mpi

lab-update: node_modules ## Put new code on that cluster: ONLY="<packages, or apps such as storage-agent>" (default: its packages)
	node --conditions=@cluster-os/source e2e/update-lab.ts $(ONLY)

lab-mirror: node_modules ## Add the packages of FILES="<environment.yml files>" to that cluster's conda mirror
	node --conditions=@cluster-os/source e2e/serve-mirror.ts $(FILES)

down: node_modules ## Stop and delete that cluster
	cluster-os down

.PHONY: compose compose-down check-docker
compose: check-docker node-image ## Start NODES nodes (1 to 3) with Docker Compose, and print JupyterHub's address and setup code (as root)
	@infra/containers/node/up.sh dist/cluster-os-node.tar $(NODES)

compose-down: ## Stop and delete those nodes, their data and their join key
	docker compose --project-directory infra/containers/node down --volumes
	rm -f infra/containers/node/cluster-os.yaml

# Reports a missing Docker before the long builds start.
check-docker:
	@infra/containers/node/up.sh --check $(NODES)

##@ Check and test

fmt: node_modules ## Format everything
	prettier --write .

lint: node_modules ## Check lint rules, layering and types
	node tools/run-tests/main.ts lint typecheck

test: deps ## Run the checks for every change: format, lint, types, unit tests, simulation, one smoke cluster
	node tools/run-tests/main.ts

test-full: deps ## Run every test and scenario that has not passed on this code; MINUTES=150 runs what fits, failed and stalest first
	CLUSTER_OS_TEST_FULL=1 NX_SKIP_NX_CACHE=true node tools/run-tests/main.ts --resume $(if $(AGAIN),--again) \
	  --minutes='$(MINUTES)' --driver='$(DRIVER)' $(or $(addprefix scenarios:,$(ONLY)),full)

test-cluster: deps ## Run the cluster scenarios, or ONLY=<subject> of e2e/scenarios; DRIVER=uml uses guests, LAB=<name> a running lab, GREP=<title> selects tests
	node tools/run-tests/main.ts --driver='$(DRIVER)' --lab='$(LAB)' $(if $(GREP),--grep="$$GREP") \
	  $(if $(LAB),,builds) $(addprefix scenarios:,$(or $(ONLY),cluster))

test-slurm: deps ## Run the SLURM scenarios
	node tools/run-tests/main.ts builds scenarios:slurm

test-k3s: deps k3s-program ## Run the smoke scenario on k3s, which is downloaded or given as K3S_BINARY=<file>
	KUBERNETES=k3s node tools/run-tests/main.ts builds smoke

test-compat: deps ## Upgrade a cluster of each release to this checkout, node by node
	node tools/run-tests/main.ts builds scenarios:compat

test-conformance: deps ## Run Kubernetes' own tests of networking, scheduling, storage and admission
	node tools/run-tests/main.ts builds scenarios:conformance

test-long: deps ## Run the long scenarios
	node tools/run-tests/main.ts builds scenarios:long

test-upgrade: deps ## Upgrade Kubernetes through every minor version, and join nodes with another version
	node tools/run-tests/main.ts builds scenarios:upgrade

test-chaos: NODES =
test-chaos: node $(if $(SEED)$(DRIVER),,test-long) ## Run the long scenarios, then inject random faults for MINUTES on NODES machines; with SEED or DRIVER, only the faults
	cd e2e && $(addprefix CLUSTER_OS_DRIVER=,$(DRIVER)) node --conditions=@cluster-os/source chaos/main.ts --seed $(or $(SEED),1) --minutes $(or $(MINUTES),30) \
	  $(addprefix --nodes ,$(NODES)) $(if $(HUB),--hub) --report ../dist/chaos.md

##@ Test on virtual machines

test-vm: deps ## Run the machine scenario on 3 virtual machines
	CLUSTER_OS_LAB=vm node tools/run-tests/main.ts builds scenarios:vm/machines

test-vm-5: deps ## Run the machine scenario on 5 virtual machines, until the mesh is up
	CLUSTER_OS_LAB=vm CLUSTER_OS_VM_NODES=5 CLUSTER_OS_VM_PART=machines \
	  node tools/run-tests/main.ts builds scenarios:vm/machines

test-vm-jobs: deps ## Test the jobs' memory, core and device limits in one virtual machine with cgroup v2
	CLUSTER_OS_LAB=vm node tools/run-tests/main.ts builds scenarios:vm/job-limits

test-vm-integration: image ## Boot dist/cluster-os-node.qcow2 in QEMU and check the node, up to a SLURM job
	node tools/run-tests/main.ts scenarios:image/node

test-vm-storage: image ## Boot dist/cluster-os-node.qcow2 in QEMU and test the kernel's Ceph client under memory pressure
	node tools/run-tests/main.ts scenarios:image/storage

test-usb: usb ## Check the stick's contents, and take a blank emulated PC from the stick to a notebook cell
	node tools/run-tests/main.ts scenarios:usb/contents scenarios:usb/notebook

test-usb-disks: deps ## Install the signed release in dist/release on AHCI, NVMe, SD and a Windows disk, and boot the ISO
	node tools/run-tests/main.ts scenarios:usb/disks

test-usb-pcs: usb ## Test the stick on more emulated PCs: a disk with data, Secure Boot, WiFi, a cluster of two, a power cut
	node tools/run-tests/main.ts scenarios:usb/disk-with-data scenarios:usb/two-pcs

test-netboot: usb ## Install blank emulated PCs over the network from a lab node, by BIOS and by UEFI, and let one join
	node tools/run-tests/main.ts scenarios:netboot

test-arm64: node ## Build the ARM64 image, join an emulated ARM64 worker to an x86 server, and run jobs and pods on it
	$(MAKE) image ARCH=arm64
	node tools/run-tests/main.ts scenarios:arm64

test-vlan: deps ## Form a cluster of virtual machines over a tagged VLAN
	CLUSTER_OS_LAB=vm node tools/run-tests/main.ts builds scenarios:vm/vlan

test-vm-all: deps ## Run every scenario for the lab's virtual machines, SLURM included
	CLUSTER_OS_LAB=vm node tools/run-tests/main.ts builds scenarios:vm

vm-status: node_modules ## Show the status of the virtual machines' cluster
	CLUSTER_OS_LAB=vm cluster-os status

vm-info: node_modules ## Show how to reach the virtual machines: SSH, screens, consoles
	CLUSTER_OS_LAB=vm cluster-os info

vm-stop: node_modules ## Stop and delete the virtual machines
	CLUSTER_OS_LAB=vm cluster-os down

vm-clean: vm-stop ## Also remove the virtual machines' root file systems and disks from the cache
	tools/vm-image/clean.sh

##@ Measure

bench: node ## Measure an idle node with every feature, beside the last release (as root)
	node --conditions=@cluster-os/source bench/src/idle.ts

bench-formation: deps ## Measure cluster formation and the idle daemons' resource use, without features
	node --conditions=@cluster-os/source bench/src/formation.ts

bench-backup: deps ## Compare a backup with restic run by hand, in the running lab (as root)
	node --conditions=@cluster-os/source bench/src/backup.ts

bench-backup-scale: node ## Back up and restore 100,000 local files, and ten times as many (as root)
	node --conditions=@cluster-os/source bench/src/backup-scale.ts

bench-kube: deps ## Measure how soon informers see a change after each fault
	node --conditions=@cluster-os/source bench/src/reflector.ts

bench-mesh: deps ## Compare the mesh with an unencrypted link (as root)
	node --conditions=@cluster-os/source bench/src/mesh.ts

bench-mesh-vm: node ## Run the mesh benchmark in a virtual machine with kernel WireGuard
	node --conditions=@cluster-os/source bench/src/mesh-emulated.ts

bench-membership: node_modules ## Measure the accuracy and speed of membership, in simulated time
	node --conditions=@cluster-os/source bench/src/membership.ts

bench-gossip: deps ## Compare membership with serf, using real processes (as root)
	node --conditions=@cluster-os/source bench/src/gossip.ts

bench-operator: deps ## Measure the operator with 1,000 nodes (as root)
	node --conditions=@cluster-os/source bench/src/operator.ts

bench-slurm-failover: node ## Measure SLURM's downtime after its controller node loses power (as root)
	node --conditions=@cluster-os/source bench/src/slurm-failover.ts

bench-slurm-throughput: node ## Measure the effect of state replication on SLURM's throughput (as root)
	node --conditions=@cluster-os/source bench/src/slurm-throughput.ts

bench-control-plane: node ## Compare formation, server failure and power loss with plain kubeadm (as root)
	node --conditions=@cluster-os/source bench/src/control-plane.ts

bench-snapshots: deps ## Measure the stall during a snapshot, and three nodes deleting one tree, in the running lab (as root)
	node --conditions=@cluster-os/source bench/src/snapshots.ts

bench-flush: deps ## Measure the rate of short jobs with and without the flush at their end, in the running lab of guests (as root)
	node --conditions=@cluster-os/source bench/src/flush.ts

bench-shutdown: deps ## Measure a shutdown of three guests, and their return beside the first formation (as root)
	node --conditions=@cluster-os/source bench/src/shutdown.ts

bench-storage: node ## Measure the shared /home: time to mount, stall after a power cut, memory and speed (as root)
	node --conditions=@cluster-os/source bench/src/storage.ts

bench-home: node ## Compare /home with the local disk and NFS on three guests, and measure its stall after a power cut (as root)
	node --conditions=@cluster-os/source bench/src/home.ts

bench-mpi: node ## Measure MPI latency and bandwidth on the bare LAN, with mpiNetwork Direct and over the mesh (as root)
	node --conditions=@cluster-os/source bench/src/mpi.ts

bench-pool: node ## Measure the delay of a pod's loan, and the slowdown of a job on all cores (as root)
	node --conditions=@cluster-os/source bench/src/pool.ts

bench-jupyter: node ## Measure JupyterHub: time to the first cell beside kubectl run and sbatch, and memory (as root)
	node --conditions=@cluster-os/source bench/src/jupyter.ts

bench-addons: node ## Measure the Kubernetes add-ons: memory per node, and their effect on the time to Ready (as root)
	node --conditions=@cluster-os/source bench/src/addons.ts

bench-environments: node ## Measure software environments: import time, time to mount on three nodes, reproducibility (as root)
	node --conditions=@cluster-os/source bench/src/environments.ts

bench-stick: deps ## Build the stick, and measure an emulated PC from power-on to its first job (as root)
	node --conditions=@cluster-os/source bench/src/stick.ts

bench-netboot: usb ## Compare an installation over the network with one from the stick, on an emulated PC (as root)
	node --conditions=@cluster-os/source bench/src/netboot.ts

# Reports an unsuitable host before anything is installed or compiled.
.PHONY: check-host
check-host:
	@NODES="$(NODES)" FEATURES="$(FEATURES)" tools/prereqs/preflight.sh $(MAKECMDGOALS)

# Reports a mistake in CONFIG before the long builds start.
check-config: node_modules
	@[ -z "$$CONFIG" ] || node --conditions=@cluster-os/source tools/disk-image/check-config.ts "$$CONFIG" >/dev/null

# Reports a missing k3s before the long builds start.
k3s-program: node_modules
	@node tools/k3s/program.ts >/dev/null

debian-packages:
	@tools/deps/install.sh

go: node_modules
	@tools/deps/go.sh

# Reinstalls when the lock file is newer. npm writes this file last.
node_modules: node_modules/.package-lock.json
node_modules/.package-lock.json: package-lock.json
	@tools/deps/workspace.sh
