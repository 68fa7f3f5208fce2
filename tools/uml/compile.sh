#!/bin/bash
# compile.sh SOURCE: builds SOURCE/linux, a User-Mode Linux kernel with the options in infra/uml/kernel-options.
set -euo pipefail
# shellcheck source=tools/root-tree/lib.sh
. "$(dirname "$(readlink -f "$0")")/../root-tree/lib.sh"
cd "$1"

# The project's Makefile passes on its own ARCH.
unset MAKEFLAGS
export ARCH=um KBUILD_BUILD_USER=cluster-os KBUILD_BUILD_HOST=lab
mapfile -t options < <(lines "$repository/infra/uml/kernel-options" | tr ' ' '\n')

make defconfig
printf '%s\n' "${options[@]}" | sed -E 's/^-(.*)/--disable \1/; t; s/^/--enable /' | xargs scripts/config
make olddefconfig

# A newer kernel may rename or drop an option. The driver's contract suite checks what the guests really need.
for option in "${options[@]}"; do
  [[ $option == -* ]] || grep -qx "CONFIG_$option=y" .config || echo "warning: this kernel does not offer CONFIG_$option" >&2
done

compile() { nice make --silent --jobs="$(nproc)" linux; }
vdso=arch/x86/um/vdso
[ -d original-vdso ] || cp --recursive "$vdso" original-vdso

add_fast_clock() {
  cp "$repository"/infra/uml/fast-clock/* "$vdso" && mv "$vdso/read-clock.c" "$vdso/um_vdso.c" &&
    { cat original-vdso/vma.c && echo '#include "publish-clock.c"'; } >"$vdso/vma.c"
}

if add_fast_clock && compile; then exit; fi
echo "warning: building without infra/uml/fast-clock, which may not fit this source. Guests will be slower." >&2
cp original-vdso/*.c "$vdso"
compile
