import type { Machine } from "@cluster-os/lab";

/** The resident memory of the hub, its idle culler and the proxy, wherever they run. */
export async function hubMemoryMib(machines: readonly Machine[]): Promise<number> {
  const lists = await Promise.all(machines.map((machine) => machine.run(["ps", "-eww", "-o", "rss=,args="])));
  return residentMib(lists.join("\n"));
}

/** `processes` has a line for each process, with its resident KiB and its command line. Throws if the hub or the proxy is missing. */
export function residentMib(processes: string): number {
  const kibOf = (command: RegExp): number =>
    processes
      .split("\n")
      .filter((line) => command.test(line))
      .reduce((sum, line) => sum + Number.parseInt(line, 10), 0);
  const [hub, proxy] = [kibOf(/ -m cluster_os_hub$/), kibOf(/configurable-http-proxy/)];
  if (hub === 0 || proxy === 0) throw new Error("found no process of the hub or of the proxy");
  return (hub + proxy + kibOf(/jupyterhub_idle_culler/)) / 1024;
}
