import { existsSync } from "node:fs";
import { join } from "node:path";
import { NETBOOT_UNIT } from "@cluster-os/api";
import { CommandError, describeError, type Clock } from "@cluster-os/std";
import { delay, writeFileAtomic } from "@cluster-os/std/drivers";
import { LOADERS } from "../dnsmasq.ts";
import type { NetbootHost } from "./host.ts";
import { lock } from "./lock.ts";
import { withMedium } from "./medium.ts";
import { Offer, offerPath, reportPath } from "../offer.ts";
import { canContinue } from "../plan.ts";
import { renderPublicConfig } from "../public-config.ts";
import { readJson } from "./read-json.ts";
import { readStatus } from "./read-status.ts";
import { findShared, importImage, selectImage, selectPackages, type Selection } from "./store.ts";

const WAIT_MS = 120_000;

type Timing = { readonly clock: Clock; readonly pollMs: number };

/** Returns when the installer is offered. An offer of the same content only gets a new end, so that downloads continue. */
export async function start(
  host: NetbootHost,
  seconds: number,
  from: string | undefined,
  timing: Timing,
): Promise<void> {
  requirePrograms(host);
  const lans = [...host.lans()];
  if (lans.length === 0)
    throw new CommandError("this node has no IPv4 address on a LAN, which network boot needs", {
      hint: "cluster-os doctor",
    });
  const clusterId = await host.clusterId();
  if (clusterId === undefined)
    throw new CommandError("this node is not in a cluster yet, so new PCs would have none to join", {
      hint: "cluster-os status",
    });
  await requireFreePorts(host);
  const config = renderPublicConfig(await host.config(), clusterId);
  await host.unit.stopStore();
  await using held = await lock(host.state, 5);
  if (!held)
    throw new CommandError(
      "another `cluster-os netboot start` is running on this node; wait for it to finish",
    );
  const content = {
    lans,
    config,
    loadersDirectory: host.loaders,
    user: host.user,
    ...(await findFiles(host, from)),
  };
  const running =
    (await readStatus(host, timing.clock.wallTime())).state === "on" && readJson(offerPath(host.run), Offer);
  const write = (startedAt: number): Promise<void> => {
    const times = {
      startedAt,
      endsAt: host.uptime() + seconds,
      untilMs: timing.clock.wallTime() + seconds * 1000,
    };
    return writeFileAtomic(offerPath(host.run), JSON.stringify({ ...content, ...times }), { mode: 0o644 });
  };
  if (running && from === undefined && canContinue(running, content, host.uptime(), seconds))
    return write(running.startedAt);
  await host.unit.stop();
  await write(host.uptime());
  await launch(host, seconds, timing);
}

function requirePrograms({ dnsmasq, loaders }: NetbootHost): void {
  const missing = [
    ...(existsSync(dnsmasq) ? [] : ["dnsmasq-base"]),
    ...([...LOADERS.values()].every((name) => existsSync(join(loaders, name))) ? [] : ["ipxe"]),
  ];
  if (missing.length > 0)
    throw new CommandError(`network boot needs Debian's ${missing.join(" and ")}, which this node lacks`, {
      hint: `apt-get install --no-install-recommends ${missing.join(" ")}`,
    });
}

/** A Service that got a port before it was reserved would receive the PCs' requests. */
async function requireFreePorts(host: NetbootHost): Promise<void> {
  // New PCs may be needed to repair a cluster whose API is down.
  const services = await host.conflictingServices().catch((error: unknown) => {
    host.log(`Warning: cannot check whether a Service has a port of network boot: ${describeError(error)}`);
    return [];
  });
  if (services.length > 0)
    throw new CommandError(
      `a LoadBalancer Service has a port that network boot needs: ${services.join(", ")}`,
      {
        hint: "give the Service another port, or delete it",
      },
    );
}

async function findFiles(
  host: NetbootHost,
  from: string | undefined,
): Promise<Pick<Offer, "imageDirectory" | "imageFiles" | "packagesDirectory" | "packageFiles" | "summary">> {
  const shared = await findShared(host);
  const { image, source, files } =
    (from === undefined ? await selectImage(host, shared) : undefined) ??
    (await importFrom(host, shared?.directory, from));
  const isAhead = image.release !== undefined && (await host.isOlder(host.version, image.release));
  const packages = isAhead || image.release === host.version ? undefined : await selectPackages(host, shared);
  const version = packages === undefined ? image.release : host.version;
  const advice = isAhead ? "upgrade the cluster first, or import" : "import";
  const warning =
    `PCs get ${version === undefined ? "an unknown version" : `version ${version}`}, but the cluster runs ${host.version}; ` +
    `${advice} the cluster's stick image with \`cluster-os netboot start --from IMAGE\``;
  return {
    imageDirectory: image.directory,
    ...(files && { imageFiles: files }),
    ...packages,
    summary: {
      ...(version !== undefined && { version }),
      clusterVersion: host.version,
      source,
      warnings: version === host.version ? [] : [warning],
    },
  };
}

function importFrom(
  host: NetbootHost,
  shared: string | undefined,
  from: string | undefined,
): Promise<Selection> {
  const source = from ?? host.pluggedMedium();
  if (source === undefined) {
    const where =
      shared === undefined
        ? "this node has no installer, and shared storage is not available"
        : "the cluster has no installer to offer";
    throw new CommandError(where, {
      hint: "plug the stick into this node, or pass its image or the ISO: cluster-os netboot start --from FILE",
    });
  }
  return withMedium(source, (image) => {
    host.log(`Importing the installer from ${source} ...`);
    return importImage(host, shared, image);
  });
}

async function launch(host: NetbootHost, seconds: number, { clock, pollMs }: Timing): Promise<void> {
  const [sinceMs, startedAt] = [clock.wallTime(), clock.now()];
  await host.unit.start();
  let problem = "the server did not start in time";
  for (; clock.now() - startedAt < WAIT_MS; await delay(pollMs)) {
    if (!(await host.unit.isActive())) {
      // A very short offer can be over already.
      if (clock.now() - startedAt >= seconds * 1000) return;
      problem = (await host.unit.output(sinceMs)) || "the server has exited";
      break;
    }
    if (!existsSync(reportPath(host.run))) continue;
    if (await host.isFirewallOpen().catch(() => false)) return;
    problem = "the firewall has not opened the ports; see `cluster-os firewall`";
  }
  await host.unit.stop();
  throw new CommandError(`cannot start network boot: ${problem}`, { log: `journalctl -u ${NETBOOT_UNIT}` });
}
