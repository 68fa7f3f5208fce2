import { join } from "node:path";
import { InstallError } from "../error.ts";
import { listDisks, probe, withParents, withPartitions, type DeviceScope } from "./block-devices.ts";
import { tryRun } from "./run.ts";

const SETTINGS_LABEL = "CLUSTER-OS";

/** The stick or the ISO that the machine was started from. */
export interface Medium {
  /** The devices that hold the installer or its settings. */
  readonly devices: readonly string[];
  /** The settings partition. Undefined if the settings are in the root of the ISO. */
  readonly settingsDevice: string | undefined;
  /** Where the settings are while their partition is mounted. */
  readonly settingsFolder: string;
}

export async function findMedium(
  mediumFolder: string,
  workFolder: string,
  scope: DeviceScope,
): Promise<Medium> {
  const mount = await tryRun("findmnt", [
    "--noheadings",
    "--output",
    "SOURCE,FSTYPE",
    "--mountpoint",
    mediumFolder,
  ]);
  const [source = "", type] = mount.stdout.trim().split(/\s+/);
  if (!source.startsWith("/dev/")) {
    throw new InstallError(
      `no stick or ISO is mounted at ${mediumFolder}.`,
      "Start this machine from the stick.",
    );
  }
  const own = await withParents(source).catch(() => {
    throw new InstallError("the stick was removed.", "Plug it in and restart this machine.");
  });
  const isIso = type === "iso9660";
  // A stick uses only its own settings, so that a second stick cannot put the machine into another cluster.
  const searched = isIso
    ? (await listDisks(scope)).map(({ path }) => path).filter((path) => !own.includes(path))
    : own;
  const [settingsDevice, ...others] = await settingsVolumes(searched);
  if (others.length > 0) {
    throw new InstallError(
      `${others.length + 1} volumes are labeled ${SETTINGS_LABEL}, so it is unclear which settings to use.`,
      "Disconnect all but one of them.",
    );
  }
  if (settingsDevice !== undefined) {
    const devices = [...own, ...(await withParents(settingsDevice))];
    return { devices, settingsDevice, settingsFolder: join(workFolder, "settings") };
  }
  if (isIso) return { devices: own, settingsDevice, settingsFolder: mediumFolder };
  throw new InstallError(
    `the stick has no settings partition labeled ${SETTINGS_LABEL}.`,
    "If you renamed that volume, change its name back. Otherwise write the image to the stick again.",
  );
}

async function settingsVolumes(disks: readonly string[]): Promise<string[]> {
  const found: string[] = [];
  for (const device of new Set((await Promise.all(disks.map(withPartitions))).flat())) {
    const signature = await probe(device).catch(() => undefined);
    if (signature?.label === SETTINGS_LABEL && signature.type !== "iso9660") found.push(device);
  }
  return found;
}
