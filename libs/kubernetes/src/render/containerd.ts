import { Timeouts } from "@cluster-os/std";
import type { HostFacts } from "../host-facts.ts";
import { PAUSE_IMAGE } from "../settings.ts";

/** Not in a container, where each layer would flush the host's whole file system. */
const FLUSH_PULLS = `  # Without this, a power cut after a pull can leave empty files in the image.
  image_pull_with_sync_fs = true
`;

/** containerd's default timeouts for calls to a shim, in seconds. A container whose shim misses one can get an unknown state. */
const SHIM_TIMEOUTS_S = { "shim.cleanup": 5, "shim.load": 5, "shim.shutdown": 3, "task.state": 2 };

function renderTimeouts(timeouts: Timeouts): string {
  if (timeouts.scale === 1) return "";
  const lines = Object.entries(SHIM_TIMEOUTS_S).map(
    ([name, seconds]) => `  "io.containerd.timeout.${name}" = "${timeouts.seconds(seconds)}s"\n`,
  );
  return `\n[timeouts]\n${lines.join("")}`;
}

/** Renders containerd's configuration for this host, in the format of containerd 1.7 (version 2). */
export function renderContainerdConfig(facts: HostFacts, timeouts = Timeouts.DEFAULT): string {
  return `# Rendered by cluster-os-bootstrap for this machine. Changes are overwritten.
version = 2

[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "${PAUSE_IMAGE}"
  # Where this process may not lower OOM scores, a container that asks for a low one would not start.
  restrict_oom_score_adj = ${!facts.canLowerOomScore}
  enable_cdi = true
  disable_apparmor = ${!facts.hasAppArmor}
${facts.isContainer ? "" : FLUSH_PULLS}  [plugins."io.containerd.grpc.v1.cri".containerd]
    snapshotter = "overlayfs"
    default_runtime_name = "runc"
    [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
      runtime_type = "io.containerd.runc.v2"
      [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]
        SystemdCgroup = ${facts.cgroupVersion === 2}
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "/usr/lib/cni"
    conf_dir = "/etc/cni/net.d"
  [plugins."io.containerd.grpc.v1.cri".registry]
    config_path = "/etc/containerd/certs.d"

# Users could otherwise open an image's device files from a shell on the node.
[plugins."io.containerd.snapshotter.v1.overlayfs"]
  mount_options = ["nodev"]
${renderTimeouts(timeouts)}`;
}
