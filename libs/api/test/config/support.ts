import { readFileSync } from "node:fs";
import { checkConfigFile, decodeConfigFile, parseConfigFile } from "@cluster-os/api";

export const JOIN_KEY = Buffer.alloc(32, 7).toString("base64");
/** Made by ssh-keygen. The private keys were not kept. */
export const ED25519 =
  "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPQJfVL0mGg8DWRZrCCqR92/DtQDn7JhalnBE03wPhvk you@laptop";
export const RSA =
  "ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAABAQCPgp9GOVIu7HkhiDC5QivDuQr1L6bevgtdFQLZzxCdBncbub/2cQBV4ifFU0bHEGJHhrydkeL3IEDjT+C7y/+TBgxJpTm5cB+vkZ4fqCzdw8rCoPyhHXbZDB6AVxfZaZOca094h+V2ay7VAKg8ab6BrTwTOgi1IQcT6dVyK8FejoMC9rUe4VTArV+OCHrRy0qWvhgaZjmtfB7q7n0u4k6Bhj3WPbCMsOUJtYBPZgIledes7F4ymLE9BLAsTl6FhzeZdv/ETpTIBp6RZ/xDnIgZC5jfyMetahOpRxjVdLOAkKMFTXej8VBFNkdoCFVnVsA2lp62agbm3B5zqutsnw2X you@laptop";
export const ECDSA =
  "ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBB6LGxhZBKZeexYu+Qwuo8Pm+hmxWgv0GHbkwPNzyi+uveqqySXKaOp/8ZCzKRQ86J9p76fV3LLzApDBqbf72nE= you@laptop";

export const TEMPLATE = readFileSync(
  new URL("../../../../infra/image/cluster-os.yaml", import.meta.url),
  "utf8",
);

export const FILLED = `# Lab cluster
sshKeys:
  - ${ED25519}
wifi:
  ssid: 'Café 5G'
  password: 'p:ss #w0rd-x'
  hidden: true
  country: NO
install:
  erase: never
staticAddresses:
  - mac: 3c:52:82:1a:2b:01
    address: 192.168.1.11/24
    gateway: 192.168.1.1
    nameServers:
      - 192.168.1.1
  - address: 192.168.1.12/24
joinKey: ${JOIN_KEY}
seeds: ["node-1:8686", "node-2:8686"]
expect: 3
`;

export const FILLED_VALUES = {
  sshKeys: [ED25519],
  wifi: { ssid: "Café 5G", password: "p:ss #w0rd-x", hidden: true, country: "NO" },
  install: { erase: "never" },
  staticAddresses: [
    {
      mac: "3c:52:82:1a:2b:01",
      address: "192.168.1.11/24",
      gateway: "192.168.1.1",
      nameServers: ["192.168.1.1"],
    },
    { address: "192.168.1.12/24" },
  ],
  joinKey: JOIN_KEY,
  seeds: ["node-1:8686", "node-2:8686"],
  expect: 3,
};

export const ENCODINGS: Readonly<Record<string, (text: string) => Buffer>> = {
  "UTF-8": (text) => Buffer.from(text),
  "UTF-8 with a byte order mark": (text) => Buffer.from(`\uFEFF${text}`),
  "UTF-16LE": (text) => Buffer.from(text, "utf16le"),
  "UTF-16LE with a byte order mark": (text) => Buffer.from(`\uFEFF${text}`, "utf16le"),
  "UTF-16BE": (text) => Buffer.from(text, "utf16le").swap16(),
  "UTF-16BE with a byte order mark": (text) => Buffer.from(`\uFEFF${text}`, "utf16le").swap16(),
  "Windows-1252": (text) => Buffer.from(text, "latin1"),
};

export function read(file: string | Uint8Array) {
  return parseConfigFile(decodeConfigFile(Buffer.from(file)));
}

/** Each problem as "LINE: MESSAGE", one per line. */
export function problemsOf(file: string | Uint8Array): string {
  return checkConfigFile(Buffer.from(file))
    .problems.map(({ line, message }) => `${line ?? "-"}: ${message}`)
    .join("\n");
}
