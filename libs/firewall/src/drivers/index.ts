/** Drivers for the host: nftables, and discovery of SSH's ports. */
export { FirewallError, Nftables, type FirewallDriver, type NftablesOptions } from "./nftables.ts";
export { cachedSshFacts, readSshFacts } from "./ssh.ts";
