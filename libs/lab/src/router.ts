import { emptyNamespace } from "./drivers/clean.ts";
import { NAMESPACES } from "./drivers/ip.ts";
import { copyToWebRoot, isInWebRoot, startRouter } from "./drivers/lan.ts";
import { LabError } from "./lab-error.ts";
import type { LanSite } from "./lan.ts";
import type { Machine } from "./machine.ts";

export interface RouterOptions {
  /** The address on which DNS is served, and which leases name: the LAN's `router` (default), `secondNameServer`, or "none". */
  readonly nameServer?: string;
}

/** The router of a lab's LAN: DHCP, DNS and a web server. */
export class Router {
  readonly #site: () => Promise<LanSite>;
  readonly #machines: () => Promise<readonly Machine[]>;

  constructor(site: () => Promise<LanSite>, machines: () => Promise<readonly Machine[]>) {
    this.#site = site;
    this.#machines = machines;
  }

  /** Serves a copy of the host's `directory` as /`name`, in place of what was there, and returns its URL. */
  async serve(name: string, directory: string): Promise<string> {
    if (!/^[\w-]+$/.test(name)) {
      throw new LabError(`the router cannot serve a directory as "${name}"`, {
        hint: "use letters, digits, - and _",
      });
    }
    const site = await this.#site();
    await copyToWebRoot(site, name, directory);
    return `http://${site.router}/${name}`;
  }

  /** The URL of `path` on the web server, or undefined if nothing is there. */
  async urlOf(path: string): Promise<string | undefined> {
    const site = await this.#site();
    return (await isInWebRoot(site, path)) ? `http://${site.router}/${path}` : undefined;
  }

  /** Returns the path of its network namespace, for additional servers. `stop` kills them along with the router's own. */
  async networkNamespace(): Promise<string> {
    return `${NAMESPACES}/${(await this.#site()).names.router}`;
  }

  /** Stops its services. Machines keep the leases that they have. */
  async stop(): Promise<void> {
    await emptyNamespace((await this.#site()).names.router);
  }

  /** Starts or restarts its services, and makes every running machine request a lease immediately. */
  async start(options: RouterOptions = {}): Promise<void> {
    const site = await this.#site();
    const { nameServer = site.router } = options;
    const choices = [site.router, site.secondNameServer, "none"];
    if (!choices.includes(nameServer)) {
      throw new LabError(`the router cannot serve DNS on "${nameServer}"`, {
        hint: `use ${choices.join(", ")}`,
      });
    }
    await this.stop();
    await startRouter(site, nameServer === "none" ? undefined : nameServer);
    await Promise.all((await this.#machines()).map(requestLease));
  }
}

async function requestLease(machine: Machine): Promise<void> {
  if (!(await machine.status()).isRunning) return;
  // Only a lease can be renewed. A client without one may be a minute away from its next attempt.
  const verb = (await machine.lanAddress()) === undefined ? "reconfigure" : "renew";
  await machine.run([
    "sh",
    "-c",
    `cd /run/systemd/netif/links && networkctl ${verb} $(grep -l ^NETWORK_FILE= *)`,
  ]);
}
