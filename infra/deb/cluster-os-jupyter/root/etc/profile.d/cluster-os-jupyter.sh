# shellcheck shell=sh
# /etc/profile has reset PATH. A notebook's terminals and jobs get the default kernel's python and pip back.
if [ -n "${NOTEBOOK_KERNEL_PATH-}" ]; then PATH=$NOTEBOOK_KERNEL_PATH:$PATH; fi
