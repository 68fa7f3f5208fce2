#cloud-config
# A minimal Ubuntu Server on the whole disk, without any account but root. provision.sh does the rest.
autoinstall:
  version: 1
  locale: C.UTF-8
  source:
    id: ubuntu-server-minimal
  refresh-installer:
    update: false
  # Packer must connect to the installed system, not to the installer.
  early-commands:
    - systemctl stop ssh.socket ssh.service || true
  storage:
    layout:
      name: direct
    swap:
      size: 0
  ssh:
    install-server: true
    allow-pw: false
  user-data:
    users: []
    disable_root: false
    ssh_authorized_keys:
      - "@SSH_KEY@"
  shutdown: reboot
