import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { connect, type Socket } from "node:net";
import { join } from "node:path";
import { encode } from "@msgpack/msgpack";
import type { GossipImplementation, MemberConfig, MemberHandle } from "./implementation.ts";

const RPC_PORT = 7373;
/** Cluster-OS always encrypts gossip, so serf does too. */
const KEY = Buffer.alloc(32, 7).toString("base64");

/** HashiCorp's serf with its LAN defaults and encryption. Joins use its RPC (agent/ipc.go: unframed MessagePack). */
export class Serf implements GossipImplementation {
  readonly name = "serf 0.10.1";
  readonly #program: string;

  constructor(program: string) {
    this.#program = program;
  }

  async command({ number, address, directory }: MemberConfig): Promise<readonly string[]> {
    const file = join(directory, "serf.json");
    const config = {
      node_name: `m${number}`,
      bind: address,
      rpc_addr: `${address}:${RPC_PORT}`,
      profile: "lan",
      encrypt_key: KEY,
      log_level: "info",
    };
    await writeFile(file, JSON.stringify(config));
    return [this.#program, "agent", `-config-file=${file}`];
  }

  isReady(line: string): boolean {
    return line.includes("Serf agent running");
  }

  read(line: string): { readonly subject: number; readonly isAlive: boolean } | undefined {
    const match = /serf: EventMember(Join|Failed): m(\d+) /.exec(line);
    return match ? { subject: Number(match[2]), isAlive: match[1] === "Join" } : undefined;
  }

  async join(members: readonly MemberHandle[], seed: string): Promise<void> {
    const connections = await Promise.all(members.map(({ config: seat }) => openRpc(seat.address)));
    for (const connection of connections) {
      connection.write(encode({ Command: "join", Seq: 1 }));
      connection.write(encode({ Existing: [seed], Replay: false }));
    }
    // The connections stay open until the agent exits. Closing one before the response might cancel the request.
  }
}

async function openRpc(address: string): Promise<Socket> {
  const connection = connect(RPC_PORT, address);
  await once(connection, "connect");
  connection.resume().on("error", () => {});
  connection.write(encode({ Command: "handshake", Seq: 0 }));
  connection.write(encode({ Version: 1 }));
  return connection;
}
