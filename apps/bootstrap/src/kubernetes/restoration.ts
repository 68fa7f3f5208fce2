import type { RestoreRequest } from "@cluster-os/kubernetes";

/** Identifies a restore by its generation and the name of its source. */
export interface RestorationName {
  readonly generation: number;
  readonly source: string;
}

/** Returns the ID of a restore. An interrupted restore with the same ID resumes; one with another ID starts over. */
export function restorationId({ generation, source }: RestorationName): string {
  return `${generation} ${source}`;
}

export function readRestorationId(id: string): RestorationName {
  const [generation, source = "own"] = id.split(" ");
  return { generation: Number(generation), source };
}

interface PendingRestore {
  readonly request: RestoreRequest;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

/** Holds an administrator's request to restore etcd on this node until the controller's next pass executes it. */
export class RestoreQueue {
  #pending: PendingRestore | undefined;

  /** Queues the request. Resolves when the restore is complete. */
  enqueue(request: RestoreRequest): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#pending = { request, resolve, reject };
    });
  }

  get request(): RestoreRequest | undefined {
    return this.#pending?.request;
  }

  /** Runs the restore and settles the requester's promise. An interrupted restore resumes from the operation record instead. */
  async execute(run: () => Promise<void>): Promise<void> {
    const pending = this.#pending;
    this.#pending = undefined;
    try {
      await run();
      pending?.resolve();
    } catch (error) {
      pending?.reject(error);
      throw error;
    }
  }
}
