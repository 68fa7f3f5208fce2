/** Preloaded by test/sanitized.ts, so that the sanitized build of the addon is loaded. */
const load = process.dlopen.bind(process);

process.dlopen = (module: object, path: string) =>
  load(module, path.endsWith("netlink.node") ? (process.env["SANITIZED_ADDON"] ?? path) : path);
