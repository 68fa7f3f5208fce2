export interface KubeErrorDetails {
  readonly status?: number | undefined;
  readonly reason?: string | undefined;
  readonly serverMessage?: string | undefined;
  readonly retryAfterMs?: number | undefined;
}

/** The Kubernetes API rejected a call or was unreachable. Every failure has this type, except an abort by the caller. */
export class KubeError extends Error {
  override readonly name = "KubeError";
  /** The HTTP status, or undefined if no complete response arrived. */
  readonly status: number | undefined;
  /** The API's machine-readable reason, such as "NotFound". The client itself sets "Timeout" and "Unreachable". */
  readonly reason: string;
  /** The API's own explanation, if it responded with one. */
  readonly serverMessage: string | undefined;
  /** The delay that the API requests before a retry, in milliseconds. */
  readonly retryAfterMs: number | undefined;

  constructor(message: string, details: KubeErrorDetails, options?: ErrorOptions) {
    super(message, options);
    this.status = details.status;
    this.reason = details.reason ?? "Unreachable";
    this.serverMessage = details.serverMessage;
    this.retryAfterMs = details.retryAfterMs;
  }

  get isNotFound(): boolean {
    return this.status === 404;
  }

  /** The object has changed since it was read, or already exists (reason "AlreadyExists"). */
  get isConflict(): boolean {
    return this.status === 409;
  }

  get isUnauthorized(): boolean {
    return this.status === 401;
  }

  get isForbidden(): boolean {
    return this.status === 403;
  }

  /** The resourceVersion or continue token has been compacted. The caller must list again. */
  get isExpired(): boolean {
    return this.status === 410;
  }
}

interface Status {
  readonly code?: number;
  readonly reason?: string;
  readonly message?: string;
  readonly details?: { readonly retryAfterSeconds?: number };
}

/** Converts an API `Status` object, from an error response or a watch's ERROR event, to an error. */
export function errorOfStatus(
  operation: string,
  status: unknown,
  http: { readonly code?: number; readonly retryAfter?: string | undefined } = {},
): KubeError {
  const { code, reason, message, details } = (status ?? {}) as Status;
  const statusCode = http.code ?? code;
  const seconds = Number(http.retryAfter ?? details?.retryAfterSeconds ?? Number.NaN);
  return new KubeError(`cannot ${operation}: ${message ?? `HTTP ${statusCode}`}`, {
    status: statusCode,
    reason: reason ?? "Unknown",
    serverMessage: message,
    retryAfterMs: Number.isFinite(seconds) && seconds >= 0 ? seconds * 1000 : undefined,
  });
}

/** Returns a `catch` handler that maps an expected KubeError, such as NotFound, to `value` and rethrows other errors. */
export function when<T>(isExpected: (error: KubeError) => boolean, value: T): (error: unknown) => T {
  return (error) => {
    if (error instanceof KubeError && isExpected(error)) return value;
    throw error;
  };
}

/** Returns the result of a write, or undefined if another writer was faster or an attempt without a response was applied. */
export function unlessConflict<T>(write: Promise<T>): Promise<T | undefined> {
  return write.catch(when(({ isConflict }) => isConflict, undefined));
}

/** The API reports these with status 500, like permanent errors such as that of a broken admission webhook. */
const TEMPORARY_ERROR =
  /etcdserver: (leader changed|no leader|request timed out|too many requests)|shutting down|context deadline exceeded/;

/** Whether waiting can fix the error. */
export function isOutage({ status, reason, serverMessage = "", cause }: KubeError): boolean {
  if (status === 500) return reason === "ServerTimeout" || TEMPORARY_ERROR.test(serverMessage);
  if (status !== undefined) return status === 429 || status > 500;
  // These are the codes with which Node rejects a server's certificate.
  return !/CERT|SIGNATURE/.test((cause as NodeJS.ErrnoException | undefined)?.code ?? "");
}
