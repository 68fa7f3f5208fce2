/** Offers the installer to PCs that boot from the network. */
export { adoptInstaller } from "./drivers/adopt.ts";
export { netbootHost, type NetbootHost } from "./drivers/host.ts";
export { readStatus } from "./drivers/read-status.ts";
export { serve } from "./drivers/server.ts";
export { start } from "./drivers/start.ts";
export { moveToShared } from "./drivers/store.ts";
export { parseDuration } from "./plan.ts";
