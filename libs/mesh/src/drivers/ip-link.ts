import { readdir, readFile } from "node:fs/promises";
import { execa } from "execa";
import { z } from "zod";
import { meshMtu, type LinkAction, type LinkState } from "../plan-link.ts";
import { isUnderlayInterface } from "./link-scopes.ts";

/** Manages this host's interfaces, addresses and routes. */
export interface LinkDriver {
  /** Creates a kernel WireGuard interface. Throws a {@link LinkError} if the name is taken. */
  addWireGuard(name: string): Promise<void>;
  observe(name: string): Promise<LinkState>;
  act(name: string, action: LinkAction): Promise<void>;
  /** Returns the largest MTU that the mesh interface can have over this host's underlay interfaces, in bytes. */
  meshMtu(): Promise<number>;
}

/** The kernel rejected a change, or `ip` is not installed. */
export class LinkError extends Error {
  override readonly name = "LinkError";
}

export interface IpLinkOptions {
  /** The ip-netns(8) namespace to use. Default: this process's own, which `meshMtu` always uses. */
  readonly namespace?: string;
}

const Links = z.array(
  z.object({
    flags: z.array(z.string()),
    mtu: z.number(),
    addr_info: z
      .array(z.object({ family: z.string(), local: z.string(), prefixlen: z.number() }))
      .default([]),
  }),
);
const Routes = z.array(z.object({ dst: z.string(), prefsrc: z.string().optional() }));

/** A LinkDriver that runs iproute2's `ip`. */
export class IpLink implements LinkDriver {
  readonly #prefix: readonly string[];

  constructor(options: IpLinkOptions = {}) {
    this.#prefix = options.namespace === undefined ? [] : ["-netns", options.namespace];
  }

  async addWireGuard(name: string): Promise<void> {
    await this.#ip("link", "add", "dev", name, "type", "wireguard");
  }

  async observe(name: string): Promise<LinkState> {
    const [link] = Links.parse(await this.#query("address", "show", "dev", name));
    if (!link) throw new LinkError(`there is no network interface ${name}`);
    const routes = Routes.parse(await this.#query("-4", "route", "show", "dev", name));
    return {
      isUp: link.flags.includes("UP"),
      mtu: link.mtu,
      addresses: link.addr_info
        .filter(({ family }) => family === "inet")
        .map(({ local, prefixlen }) => `${local}/${prefixlen}`),
      routes: routes.map(({ dst, prefsrc }) => ({
        destination: dst,
        ...(prefsrc !== undefined && { source: prefsrc }),
      })),
    };
  }

  async act(name: string, action: LinkAction): Promise<void> {
    switch (action.kind) {
      case "set-mtu":
        return void (await this.#ip("link", "set", "dev", name, "mtu", String(action.mtu)));
      case "set-up":
        return void (await this.#ip("link", "set", "dev", name, "up"));
      case "add-address":
        return void (await this.#ip("address", "replace", action.address, "dev", name));
      case "remove-address":
        return void (await this.#ip("address", "delete", action.address, "dev", name));
      case "set-route":
        return void (await this.#ip(
          "route",
          "replace",
          action.destination,
          "dev",
          name,
          "src",
          action.source,
        ));
      case "remove-route":
        // Unlike "delete", this succeeds if the route has already gone with its address.
        return void (await this.#ip("-4", "route", "flush", "exact", action.destination, "dev", name));
      default:
        action satisfies never;
    }
  }

  // Reads /sys instead of running `ip`: this is called every two seconds, and starting a process is expensive.
  async meshMtu(): Promise<number> {
    const mtus: number[] = [];
    for (const name of (await readdir("/sys/class/net")).filter((one) => isUnderlayInterface(one))) {
      const [state, mtu] = [await readAttribute(name, "operstate"), await readAttribute(name, "mtu")];
      if (state === "up") mtus.push(Number(mtu));
    }
    return meshMtu(mtus);
  }

  /** Runs `ip -json` and parses the output. Empty output is an empty list. */
  async #query(...args: readonly string[]): Promise<unknown> {
    return JSON.parse((await this.#ip("-json", ...args)) || "[]");
  }

  async #ip(...args: readonly string[]): Promise<string> {
    const result = await execa("ip", [...this.#prefix, ...args], { reject: false });
    if (!result.failed) return result.stdout;
    const reason = result.stderr || result.shortMessage;
    throw new LinkError(`ip ${args.join(" ")} failed: ${reason}`, { cause: result });
  }
}

/** Reads a sysfs attribute of an interface. Returns undefined if the interface has disappeared. */
async function readAttribute(name: string, attribute: string): Promise<string | undefined> {
  try {
    return (await readFile(`/sys/class/net/${name}/${attribute}`, "utf8")).trim();
  } catch {
    return undefined;
  }
}
