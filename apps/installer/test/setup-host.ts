import type { SetupHost } from "../src/setup/host.ts";

/** A node without running services, on which nothing responds. */
export function idleHost(root: string): SetupHost {
  const ignore = async (): Promise<void> => undefined;
  return {
    root,
    reload: ignore,
    removeLink: ignore,
    probe: async () => [],
    baseline: async () => [],
    startTrial: ignore,
    stopTrial: ignore,
    log: () => undefined,
  };
}
