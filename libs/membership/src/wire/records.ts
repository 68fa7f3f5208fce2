import {
  nodeIdOf,
  openRecord,
  RecordError,
  signRecord,
  type Identity,
  type NodeId,
  type RecordType,
} from "@cluster-os/identity";
import { ByteMemo } from "@cluster-os/std";
import { z } from "zod";
import { NodeDescription } from "../table/member.ts";

/**
 * The version of a node's own statement. The limit allows 2^32 boots with 2^20 statements each. With a higher
 * value, a node could become unable to increment it.
 */
export const Incarnation = z
  .int()
  .min(0)
  .max(2 ** 52 + 2 ** 20);

/** A statement normally has a few hundred bytes and is forwarded to every member, so larger ones are rejected. */
const LARGEST_STATEMENT_BYTES = 4_096;

const NodeRecord: RecordType<{ incarnation: number; description: NodeDescription }> = {
  name: "node",
  version: 1,
  payload: z.object({ incarnation: Incarnation, description: NodeDescription }),
};

const LeavingRecord: RecordType<{ incarnation: number }> = {
  name: "leaving",
  version: 1,
  payload: z.object({ incarnation: Incarnation }),
};

/** A node's signed statement about itself. `bytes` is the record, which is stored and forwarded unchanged. */
export interface Statement {
  readonly kind: "alive" | "left";
  readonly nodeId: NodeId;
  readonly incarnation: number;
  /** Undefined when the node left. */
  readonly description: NodeDescription | undefined;
  readonly bytes: Uint8Array;
}

export function signAlive(identity: Identity, incarnation: number, description: NodeDescription): Statement {
  const bytes = signRecord(NodeRecord, { incarnation, description }, identity);
  return { kind: "alive", nodeId: identity.nodeId, incarnation, description, bytes };
}

export function signLeft(identity: Identity, incarnation: number): Statement {
  const bytes = signRecord(LeavingRecord, { incarnation }, identity);
  return { kind: "left", nodeId: identity.nodeId, incarnation, description: undefined, bytes };
}

/**
 * Verifies statements and caches the results. In a join storm each record arrives a dozen times, and a
 * signature check takes 0.1 ms.
 */
export class StatementReader {
  readonly #opened = new ByteMemo<Statement>(2_048);

  /** Throws a RecordError if the record is invalid or not of this kind. */
  open(kind: Statement["kind"], bytes: Uint8Array): Statement {
    if (bytes.length > LARGEST_STATEMENT_BYTES)
      throw new RecordError(`a ${kind} record of ${bytes.length} bytes`);
    return this.#opened.of(bytes, kind === "alive" ? openAlive : openLeft, kind);
  }
}

function openAlive(bytes: Uint8Array): Statement {
  const { payload, signer } = openRecord(NodeRecord, bytes);
  return { kind: "alive", nodeId: nodeIdOf(signer), ...payload, bytes };
}

function openLeft(bytes: Uint8Array): Statement {
  const { payload, signer } = openRecord(LeavingRecord, bytes);
  return { kind: "left", nodeId: nodeIdOf(signer), ...payload, description: undefined, bytes };
}
