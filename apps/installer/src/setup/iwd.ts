/** Renders the `wifi` setting as files of iwd; see iwd.network(5) and iwd.config(5). */
import { pbkdf2Sync } from "node:crypto";
import type { ConfigWifi } from "@cluster-os/config";

export interface IwdNetwork {
  /** The name of the file in iwd's state directory. */
  readonly name: string;
  readonly content: string;
}

export function renderIwdNetwork({ ssid, password, hidden = false }: ConfigWifi): IwdNetwork {
  const stem = /^[A-Za-z0-9 _-]+$/.test(ssid) ? ssid : `=${Buffer.from(ssid).toString("hex")}`;
  const settings = `[Settings]\nAutoConnect=true\nHidden=${hidden}\n`;
  if (password === undefined) return { name: `${stem}.open`, content: settings };
  return { name: `${stem}.psk`, content: `[Security]\n${keyLine(ssid, password)}\n\n${settings}` };
}

function keyLine(ssid: string, password: string): string {
  if (/^[0-9A-Fa-f]{64}$/.test(password)) return `PreSharedKey=${password.toLowerCase()}`;
  // WPA3 needs the passphrase itself, but iwd accepts only printable ASCII. For anything else, derive the WPA2 key.
  if (/^[ -~]{8,63}$/.test(password))
    return `Passphrase=${password.replaceAll("\\", "\\\\").replaceAll(" ", "\\s")}`;
  return `PreSharedKey=${pbkdf2Sync(password, ssid, 4096, 32, "sha1").toString("hex")}`;
}

export function renderIwdMain({ country }: ConfigWifi): string {
  return [
    "# Written by cluster-os-setup from the config file.",
    "[General]",
    "EnableNetworkConfiguration=false",
    ...(country === undefined ? [] : [`Country=${country}`]),
    "",
    "# Find a restarted access point before the cluster gives up on this node.",
    "[Scan]",
    "MaximumPeriodicScanInterval=20",
    "",
    "# Power saving delays gossip and drops multicast.",
    "[DriverQuirks]",
    "PowerSaveDisable=*",
    "",
  ].join("\n");
}
