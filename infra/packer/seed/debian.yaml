#cloud-config
# The user-data of the debian and gpu builds. The empty list prevents the cloud image's default account, which has sudo.
users: []
disable_root: false
ssh_pwauth: false
ssh_genkeytypes: [ed25519]
ssh_authorized_keys:
  - "@SSH_KEY@"
