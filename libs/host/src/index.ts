/** Units, processes, watched files and link events for the host daemons. */
export * from "./files.ts";
export * from "./links.ts";
export * from "./programs.ts";
export * from "./units.ts";
