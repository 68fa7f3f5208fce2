/**
 * Installs one emulated PC from the stick and then over the network, beside a lab with one node:
 *
 *     make bench-netboot     or: node --conditions=@cluster-os/source bench/src/netboot.ts
 *
 * Prints Markdown on standard output. Needs root, and the stick in dist/.
 */
import { availableParallelism } from "node:os";
import { copyInstaller, Pc, Site, Stick, type Media } from "@cluster-os/lab-pc";
import { benchCluster } from "./cluster.ts";
import { markdownTable } from "./markdown.ts";

const cluster = benchCluster({ nodes: 1 });
const { lab } = cluster;
const site = new Site("bench", { lab: lab.name });
const pc = new Pc(site, "a", 1, "bios");

try {
  await cluster.boot();
  await site.open(1);
  const server = await lab.machine(1);
  const stick = new Stick(site);
  await stick.prepare();
  await copyInstaller(site, server);
  await server.run(["cluster-os", "netboot", "start"]);
  const stickS = await install({ stick: stick.image, first: "stick" });
  const networkS = await install({ first: "network" });
  console.log(`\nOne emulated PC with a BIOS, 2 CPUs and 4 GiB, on ${availableParallelism()} cores\n`);
  const rows = [
    ["From the stick", `${stickS.toFixed(0)} s`],
    ["Over the network", `${networkS.toFixed(0)} s`],
    ["Network / stick", (networkS / stickS).toFixed(2)],
  ];
  console.log(markdownTable(["Power-on to a finished installation", "Result"], rows));
} finally {
  await lab.down();
}

/** Returns the seconds that it took. */
async function install(media: Media): Promise<number> {
  await pc.reset();
  const started = performance.now();
  await pc.powerOn(media);
  await pc.untilSerial("Installation complete", 60);
  return (performance.now() - started) / 1000;
}
