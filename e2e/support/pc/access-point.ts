import type { Pc } from "@cluster-os/lab-pc";

export const ACCESS_POINT = "192.168.88.1";

/**
 * Creates two simulated radios. The node keeps one. The other goes into a network namespace, where a second iwd runs an access
 * point with a DHCP server. Arguments: the SSID and the passphrase.
 */
const SCRIPT = `set -eu
systemctl stop iwd
modprobe mac80211_hwsim radios=2
udevadm settle
ip netns add ap
iw phy "$(ls /sys/class/ieee80211 | tail -n 1)" set netns name ap
mkdir -p /run/ap/ap
printf '[General]\\nEnableNetworkConfiguration=true\\n' >/run/ap/main.conf
printf '[Security]\\nPassphrase=%s\\n[IPv4]\\nAddress=${ACCESS_POINT}\\nNetmask=255.255.255.0\\nGateway=${ACCESS_POINT}\\n' "$2" >"/run/ap/ap/$1.ap"
(
  export DBUS_SYSTEM_BUS_ADDRESS=unix:path=/run/ap/bus STATE_DIRECTORY=/run/ap CONFIGURATION_DIRECTORY=/run/ap
  dbus-daemon --session --address="$DBUS_SYSTEM_BUS_ADDRESS" --fork
  setsid -f ip netns exec ap /usr/libexec/iwd </dev/null >/run/ap/log 2>&1
  retry() { for _ in $(seq 30); do if "$@"; then return; fi; sleep 2; done; return 1; }
  set_mode() { device=$(ip netns exec ap iw dev | sed -n 's/^\\tInterface //p') && iwctl device "$device" set-property Mode ap; }
  retry set_mode
  retry iwctl ap "$device" start-profile "$1"
)
systemctl start iwd
`;

/** Gives an emulated PC a WiFi interface, and an access point in its range. Both last until the PC restarts. */
export async function addWifi(pc: Pc, ssid: string, passphrase: string): Promise<void> {
  await pc.run("sh", "-c", SCRIPT, "access-point", ssid, passphrase);
}

/** Removes the WiFi interface and the access point's radio. */
export async function removeWifi(pc: Pc): Promise<void> {
  await pc.run("rmmod", "mac80211_hwsim");
}

/**
 * Waits for a DHCP lease on the WiFi interface. On a busy emulator, the access point can give up the key handshake without notifying
 * the station, which then still reports a connection. Restarting the station's iwd repeats the handshake.
 */
export async function untilWifiLease(pc: Pc): Promise<void> {
  const hasLease = async (): Promise<boolean> => {
    if (/ wl\S+ +inet .* dynamic /.test(await pc.run("ip", "-oneline", "-4", "address"))) return true;
    if ((await pc.run("tail", "-n", "1", "/run/ap/log")).includes("handshake failed"))
      await pc.run("systemctl", "restart", "iwd");
    return false;
  };
  await pc.until("a lease over WiFi", hasLease, 10, 20_000);
}
