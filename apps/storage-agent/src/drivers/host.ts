import { readFile, statfs } from "node:fs/promises";
import { networkInterfaces } from "node:os";
import type { Host } from "../host.ts";
import { askAdminSocket } from "./admin-socket.ts";
import { runProgram } from "./programs.ts";
import { withRados } from "./rados.ts";

export const systemHost: Host = {
  run: runProgram,
  withCeph: withRados,
  askDaemon: askAdminSocket,
  hasAddress: (address) =>
    Object.values(networkInterfaces()).some((entries) => entries?.some((entry) => entry.address === address)),
  readProc: (name) => readFile(`/proc/${name}`, "utf8"),
  diskSpace: async (path) => {
    const { bsize, blocks, bavail } = await statfs(path);
    return { totalBytes: bsize * blocks, freeBytes: bsize * bavail };
  },
};
