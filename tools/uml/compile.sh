#!/bin/bash
# compile.sh SOURCE: builds SOURCE/linux, a User-Mode Linux kernel with the options in infra/uml/kernel-options.
set -euo pipefail
# shellcheck source=tools/root-tree/lib.sh
. "$(dirname "$(readlink -f "$0")")/../root-tree/lib.sh"
cd "$1"

# The project's Makefile passes on its own ARCH.
unset MAKEFLAGS
# Debian's kernel source is tested with Debian's compiler.
PATH=/usr/bin:$PATH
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

vdso=arch/x86/um/vdso signals=arch/um/os-Linux/signal.c faults=arch/um/kernel/trap.c stub=arch/um/kernel/skas/stub.c
[ -e original.tar ] || tar --create --ignore-failed-read --file=original.tar "$vdso"/{vma,um_vdso}.c "$signals" "$faults" "$stub"
restore() { tar --extract --touch --file=original.tar; }

# See infra/uml/README.md.
speed_up() {
  cp "$repository"/infra/uml/fast-clock/* "$vdso" && mv "$vdso/read-clock.c" "$vdso/um_vdso.c" &&
    echo '#include "publish-clock.c"' >>"$vdso/vma.c" &&
    sed -E -i 's/^\t(os_local_ipi_(en|dis)able\(\);)$/\t{ extern int uml_ncpus; if (uml_ncpus > 1) \1 }/' "$signals" &&
    cp "$repository/infra/uml/fault-ahead.c" "${faults%/*}" &&
    sed -i -e '/^int handle_page_fault(/i #include "fault-ahead.c"' \
      -e '/} while (!pte_present(\*pte));/a if (is_write) fault_ahead(vma, address, pte);' "$faults" &&
    sed -i 's/MAP_SHARED | MAP_FIXED/& | (sc->mem.prot \& PROT_WRITE ? MAP_POPULATE : 0)/' "$stub"
}

restore
if speed_up && compile; then exit; fi
echo "warning: building the unchanged source, because the changes for speed may not fit it. Guests will be slower." >&2
restore
compile
