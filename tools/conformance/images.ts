/** Replaces the images of Kubernetes' e2e suite, which no registry serves to the lab, with agnhost and Debian's programs. */
import { basename, join } from "node:path";
import { execa } from "execa";
import { runtimeEntries } from "../images/debian-tree.ts";
import type { ImageDescription, ImageEntry } from "../images/image.ts";

/** Unresolvable, so that no node pulls from it. */
export const TEST_REGISTRY = "conformance.invalid";
export const DEBIAN_PACKAGES = "bind9-dnsutils,busybox,curl,iproute2,netcat-openbsd,nginx";

const PROGRAMS: Readonly<Record<string, string>> = {
  bash: "usr/bin/bash",
  busybox: "usr/bin/busybox",
  curl: "usr/bin/curl",
  dig: "usr/bin/dig",
  getent: "usr/bin/getent",
  ip: "usr/bin/ip",
  nc: "usr/bin/nc.openbsd",
  nginx: "usr/sbin/nginx",
  ss: "usr/bin/ss",
};

const TEXTS: Readonly<Record<string, string>> = {
  "etc/passwd": "root:x:0:0::/:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n",
  "etc/group": "root:x:0:\nnogroup:x:65534:\n",
  "etc/nsswitch.conf": "hosts: files dns\n",
  "etc/nginx/nginx.conf":
    "daemon off; pid /tmp/nginx.pid; events {} http { access_log off; server { return 200; } }\n",
};

/** For each kind of image, the pattern of its names and the command line that a container's arguments go into. */
const KINDS: Readonly<Record<string, readonly [RegExp, string]>> = {
  agnhost: [/^agnhost:/, '/agnhost "${@:-pause}"'],
  pause: [/^pause:/, "/agnhost pause"],
  shell: [/^(busybox|.*dns.*):/, '"${@:-sh}"'],
  nginx: [/^nginx:/, '"${@:-nginx}"'],
};

/** Describes the images for those of the suite's references that the selected tests use. They share one layer. */
export async function testImages(
  references: readonly string[],
  agnhost: string,
  tree: string,
): Promise<readonly ImageDescription[]> {
  const entries = await entriesOf(agnhost, tree);
  return Object.entries(KINDS).map(([name, [pattern, command]]) => ({
    name,
    references: references.filter((one) => one.startsWith(TEST_REGISTRY) && pattern.test(basename(one))),
    entries,
    entrypoint: ["/bin/sh", "-c", `exec ${command}`, "sh"],
  }));
}

async function entriesOf(agnhost: string, tree: string): Promise<readonly ImageEntry[]> {
  const { stdout: applets } = await execa("chroot", [tree, "busybox", "--list"]);
  const certificate = [
    "req",
    "-x509",
    "-newkey",
    "rsa:2048",
    "-nodes",
    "-subj",
    "/CN=localhost",
    "-keyout",
    "-",
  ];
  const { stdout: keyPair } = await execa("openssl", certificate);
  // agnhost's HTTPS servers load these two files. No test verifies the certificate.
  const texts = { ...TEXTS, "localhost.crt": keyPair, "localhost.key": keyPair };
  const entries: ImageEntry[] = [
    ...applets.split("\n").map((name) => link(`usr/bin/${name}`, "busybox")),
    link("bin", "usr/bin"),
    link("agnhost-2", "agnhost"),
    { kind: "file", destination: "agnhost", source: agnhost, mode: 0o755 },
    ...["tmp", "uploads", "var/lib/nginx", "var/log/nginx"].map(
      (destination) => ({ kind: "directory", destination, mode: 0o1777 }) as const,
    ),
    ...Object.entries(texts).map(([destination, text]) => ({ kind: "text", destination, text }) as const),
  ];
  for (const [name, path] of Object.entries(PROGRAMS)) {
    entries.push({ kind: "file", destination: `usr/bin/${name}`, source: join(tree, path), mode: 0o755 });
    entries.push(...(await runtimeEntries(tree, path)));
  }
  // A program replaces the applet of the same name.
  return [...new Map(entries.map((entry) => [entry.destination, entry])).values()];
}

function link(destination: string, target: string): ImageEntry {
  return { kind: "link", destination, target };
}
