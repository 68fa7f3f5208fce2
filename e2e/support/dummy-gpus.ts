import type { Machine } from "@cluster-os/lab";

/**
 * Fakes the kernel's view of three NVIDIA GPUs with a driver, one without, and an integrated AMD GPU. The node has to create the
 * NVIDIA device files itself.
 */
const PLUG = String.raw`
mount -t tmpfs dummy-gpus /sys/bus/pci/devices
mount -t tmpfs dummy-gpus /proc/driver
cd /sys/bus/pci/devices
card() { mkdir "$1"; echo "$2" >"$1/vendor"; echo "$3" >"$1/device"; echo 0x030000 >"$1/class"; }
nvidia() {
  card "$1" 0x10de "$2"
  ln -s ../drivers/nvidia "$1/driver"
  mkdir -p "/proc/driver/nvidia/gpus/$1"
  printf 'Device Minor: \t %s\n' "$3" >"/proc/driver/nvidia/gpus/$1/information"
}
nvidia 0000:01:00.0 0x1eb8 0
nvidia 0000:02:00.0 0x2204 1
nvidia 0000:03:00.0 0x2204 2
card 0000:04:00.0 0x10de 0x2684
card 0000:05:00.0 0x1002 0x164e
ln -s ../drivers/amdgpu 0000:05:00.0/driver
mkdir -p 0000:05:00.0/drm/renderD190 /dev/dri
[ -e /dev/dri/renderD190 ] || mknod --mode=0660 /dev/dri/renderD190 c 226 190
`;

const UNPLUG = `findmnt --noheadings --list --output=TARGET --source=dummy-gpus | xargs --no-run-if-empty umount --lazy`;

/**
 * Prints the job's GPU variables and the devices that it may open. A cgroup denies access with EPERM, before any driver is
 * called.
 */
export const SHOW_GPUS = `
echo "cuda=$CUDA_VISIBLE_DEVICES rocr=$ROCR_VISIBLE_DEVICES"
for file in /dev/nvidia[0-9]; do head -c0 "$file" 2>&1 | grep -q "not permitted" || echo "$file"; done`;

export async function plugDummyGpus(machine: Machine): Promise<void> {
  await machine.run(["sh", "-ec", `${UNPLUG}\n${PLUG}`]);
}

export async function unplugDummyGpus(machine: Machine): Promise<void> {
  await machine.run(["sh", "-ec", `${UNPLUG}; rm -f /dev/nvidia[012] /dev/nvidiactl /dev/dri/renderD190`]);
}
