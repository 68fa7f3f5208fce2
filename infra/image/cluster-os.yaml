# Cluster-OS settings. Every PC installed from this stick gets a copy.
# The file works as it is. To use an example, remove the # at the start of
# each of its lines and put in your own values. Save the file as plain text.

# --- SSH: who can log in as root ---
# After the dash, paste the line from your public key file, such as
# .ssh/id_ed25519.pub. It looks like: ssh-ed25519 AAAAC3NzaC1l... you@laptop
#sshKeys:
#  -

# --- Users: the first people who get an account on every PC ---
# They are created once. Add others later with: cluster-os user add NAME
# An admin's keys also log in as root. A line password: '...' is optional.
#users:
#  - name: ada
#    admin: true
#    sshKeys:
#      -

# --- WiFi: used when no network cable is plugged in ---
# The key of this default network is public. Replace both values with your own
# and keep the quotes. For an open network, remove the password line.
wifi:
  ssid: 'TALKTALK665317'
  password: 'NXJP7U39'
#  hidden: true
#  country: GB

# --- Disk: what to do if no disk is blank ---
# ask     erase a disk only if you agree at the keyboard (the default)
# never   do not install on that PC
# always  ERASE A DISK WITHOUT ASKING, on any PC that boots this stick
# With several disks, the installer lets you choose. To decide here, add a line
# under erase with one serial number for each PC, as in disk: [S4EWN1, WD-WX12]
#install:
#  erase: ask

# --- Fixed addresses: only for a network without DHCP ---
# Write one entry for each PC. mac is the address of the PC's network card.
#staticAddresses:
#  - mac: 3c:52:82:1a:2b:01
#    address: 192.168.1.11/24
#    gateway: 192.168.1.1
#    nameServers: [192.168.1.1]

# --- VLAN: only if the PCs' switch ports carry a tagged VLAN ---
#vlan: 20

# --- Routes: for networks behind another router ---
#staticRoutes:
#  - to: 10.20.0.0/16
#    gateway: 192.168.1.254

# --- Join key: PCs with the same key form one cluster ---
# The first installation generates a key and writes it here. After that, keep
# the stick safe: anyone who has it can add a node to your cluster.
# To add PCs to an existing cluster, copy its joinKey line here instead.

# --- Cluster size ---
# The number of PCs that wait for each other before they start the cluster.
# Without it, the first PC starts alone and the others join it.
#expect: 3

# --- Time zone ---
# For shells, jobs and notebooks. Without it, they use UTC.
#timeZone: Europe/Berlin

# To check this file on a machine with Cluster-OS: cluster-os config check FILE
