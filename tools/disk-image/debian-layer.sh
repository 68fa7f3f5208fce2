#!/bin/bash
# debian-layer.sh LIST... OUT: writes the base tree, with Debian's updates and the named lists of infra/image/packages, to the
# new directory OUT. This layer is a cache: provision.sh would install the same packages.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/../root-tree/lib.sh"
lists=("${@:1:$#-1}") out=${!#}

base=$("$repository/tools/root-tree/build.sh" --base)
mapfile -t packages < <(cd "$repository/infra/image/packages" && lines "${lists[@]}")

# The initramfs takes long, so it is built once, at the end, and with the udev rule and the microcode that provision.sh would add to it.
# shellcheck disable=SC2016
exec "$repository/tools/root-tree/derive.sh" "$base" "$out" bash -euo pipefail -c '
  printf "#!/bin/sh\nexit 101\n" >/usr/sbin/policy-rc.d
  chmod 755 /usr/sbin/policy-rc.d
  apt-get update --error-on=any
  INITRD=No apt-get --yes dist-upgrade "$@"
  rm /usr/sbin/policy-rc.d
  install -D -m 644 -t /etc/udev/rules.d /run/build/infra/image/61-cluster-os-installer.rules
  [ ! -e /etc/default/amd64-microcode ] || echo AMD64UCODE_INITRAMFS=early >>/etc/default/amd64-microcode
  update-initramfs -c -k "$(ls /usr/lib/modules)"
' debian-layer "${packages[@]}"
