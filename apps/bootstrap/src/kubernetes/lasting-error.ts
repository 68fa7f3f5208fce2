import { plainLine, type Problem } from "@cluster-os/api";
import { describeError, type Instant } from "@cluster-os/std";

/** A server that is busy or restarts causes errors for less than this. */
const LASTING_MS = 60_000;
/** Bootstrap tokens and certificate keys. Every user can read the error in Prometheus. */
const SECRETS = /\b([a-z0-9]{6}\.[a-z0-9]{16}|[0-9a-f]{64})\b/g;

/** The last error of the Kubernetes loop, once its passes have kept failing. */
export class LastingError {
  #failure: { readonly since: Instant; readonly at: Instant; readonly error: string } | undefined;

  failed(error: unknown, now: Instant): void {
    const text = plainLine(describeError(error).replaceAll(SECRETS, "[redacted]"), 600);
    this.#failure = { since: this.#failure?.since ?? now, at: now, error: text };
  }

  /** Before the node has joined, a pass without an error proves nothing: it may only have cleaned up after the last attempt. */
  succeeded(hasJoined: boolean): void {
    if (hasJoined) this.#failure = undefined;
  }

  problems(hasJoined: boolean): readonly Problem[] {
    if (!this.#failure || this.#failure.at - this.#failure.since < LASTING_MS) return [];
    const what = hasJoined ? "bootstrap cannot maintain Kubernetes" : "this node cannot join Kubernetes";
    const message = `${what}: ${this.#failure.error}. It keeps trying; for details, see \`journalctl -u cluster-os-bootstrap\` there.`;
    return [{ kind: hasJoined ? "kubernetes-failing" : "cannot-join", message }];
  }
}
