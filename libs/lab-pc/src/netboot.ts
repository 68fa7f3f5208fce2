import { NETBOOT_LOCAL_IMAGE } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { built, type Site } from "./site.ts";
import { partitionOf } from "./stick.ts";

/** Gives a lab machine the /live files of dist/cluster-os-usb.img, where the stick's installer leaves them. */
export async function copyInstaller(site: Site, machine: Machine): Promise<void> {
  const boot = await partitionOf(site, built("cluster-os-usb.img", "usb"), 2);
  const draft = `${NETBOOT_LOCAL_IMAGE}.new`;
  await machine.run(["rm", "-rf", draft, NETBOOT_LOCAL_IMAGE]);
  await machine.run(["install", "--directory", draft]);
  await site.tool(["mcopy", "-n", "-i", boot, "::live/*", await machine.path(draft)]);
  await machine.run(["chmod", "--recursive", "u=rwX,go=rX", draft]);
  await machine.run(["mv", draft, NETBOOT_LOCAL_IMAGE]);
}
