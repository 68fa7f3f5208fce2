import { command, type Command } from "../../command-line/command.ts";

/** storage-unmount runs it. */
export const lastFlush: Command = command({
  summary: "report this stopping node's last flush of shared storage to the other nodes",
  flags: { "--runs-ceph": "also wait until they have written their data" },
  isHidden: true,
  async run({ flags }, { localHost, stderr }) {
    const { unconfirmed } = await (
      await localHost.api()
    ).lastFlush({ runsCeph: flags["runs-ceph"] === true });
    for (const problem of unconfirmed)
      stderr.write(`Warning: a node has not confirmed its flush: ${problem}\n`);
  },
});
