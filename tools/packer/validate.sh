#!/bin/bash
# validate.sh: has Packer check the templates, or only $TEMPLATE. It needs no root, no network and no built package.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/lib.sh"

if [ -n "${TEMPLATE:-}" ]; then
  require_template "$TEMPLATE"
  templates=("$TEMPLATE")
fi
require_packer

for template in "${templates[@]}"; do (
  create_work_directory "${TMPDIR:-/tmp}"
  prepare "$template"
  # Packer would download a checksum list, so an empty file takes the place of the base image.
  : >"$work/base"
  PKR_VAR_base_image="$work/base" PKR_VAR_base_checksum=$(checksum_of "$work/base") \
    packer validate -only="qemu.$template" infra/packer || fail "the template $template is not valid"
  echo "$template: valid"
); done
