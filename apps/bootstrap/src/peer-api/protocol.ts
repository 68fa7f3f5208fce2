import { decodeCbor, type NodeId, type RecordType } from "@cluster-os/identity";
import { describeError } from "@cluster-os/std";
import { z } from "zod";

/**
 * A request from one member to another over the mesh, signed by the sender. `to` and `nonce` bind it to one recipient and one
 * exchange; `body` is CBOR in the topic's schema. The response is a sealed box for the sender's sealing key (design D6), so that
 * no credential appears in plaintext in transit or in the recipient's logs.
 */
export interface PeerRequest {
  readonly to: string;
  readonly topic: string;
  readonly nonce: Uint8Array;
  readonly body: Uint8Array;
}

export const PeerRequestRecord: RecordType<PeerRequest> = {
  name: "peer-request",
  version: 1,
  payload: z.object({
    to: z.string(),
    topic: z.string().regex(/^[a-z-]{1,40}$/),
    nonce: z.instanceof(Uint8Array),
    body: z.instanceof(Uint8Array),
  }),
};

/** Returns the purpose string of a response's sealed box, which binds the response to its request. */
export function responsePurpose(topic: string, nonce: Uint8Array): string {
  return `peer-api/${topic}/${Buffer.from(nonce).toString("hex")}`;
}

/** A rejection whose reason is reported to the caller, such as wrong role, not ready or not admitted. */
export class PeerApiError extends Error {
  override readonly name = "PeerApiError";
  /** HTTP status code: 4xx is final, and 503 can be retried. */
  readonly status: number;

  constructor(status: number, message: string, options?: ErrorOptions) {
    super(message, options);
    this.status = status;
  }
}

/** Handles one topic. `from` is authenticated by its signature and by the request's source address in the mesh. */
export type PeerHandler = (from: NodeId, body: Uint8Array, signal: AbortSignal) => Promise<Uint8Array>;

/** Decodes a request's body with its topic's schema. Throws a PeerApiError (400) that describes a mismatch. */
export function parseBody<Body extends z.ZodType>(
  topic: string,
  shape: Body,
  bytes: Uint8Array,
): z.output<Body> {
  try {
    return shape.parse(decodeCbor(bytes));
  } catch (cause) {
    const reason = cause instanceof z.ZodError ? z.prettifyError(cause) : describeError(cause);
    throw new PeerApiError(
      400,
      `the body of ${topic} is malformed: ${reason}; both nodes need the same version of cluster-os`,
    );
  }
}
