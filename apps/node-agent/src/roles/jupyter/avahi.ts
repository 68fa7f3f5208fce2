import { FRONT_DOOR_HOST } from "@cluster-os/api";

export const AVAHI_CONFIG_FILE = "avahi.conf";

/** Avahi responds on each interface with that interface's current address, so it follows DHCP automatically. */
export const AVAHI_CONFIG = `# Written by cluster-os-node-agent.
[server]
host-name=${FRONT_DOOR_HOST.replace(/\.local$/, "")}
use-ipv4=yes
use-ipv6=no
deny-interfaces=cos0,cni0
enable-dbus=no
ratelimit-interval-usec=1000000
ratelimit-burst=1000

[wide-area]
enable-wide-area=no

[publish]
publish-hinfo=no
publish-workstation=no
publish-aaaa-on-ipv4=no
`;

/** Reads Avahi's process title. After a conflict it takes a name such as cluster-os-2.local, and keeps it. */
export function avahiState(title: string): "starting" | "announcing" | "renamed" {
  const [, state, name] = /^avahi-daemon: (\w+) \[(.+?)\]/.exec(title) ?? [];
  if (name !== undefined && name !== FRONT_DOOR_HOST) return "renamed";
  return state === "running" ? "announcing" : "starting";
}
