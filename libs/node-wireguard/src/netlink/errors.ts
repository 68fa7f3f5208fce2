import { getSystemErrorMap } from "node:util";

/** The kernel rejected a request, or the socket failed. */
export class NetlinkError extends Error {
  override readonly name = "NetlinkError";
  /** A positive error number of errno(3). */
  readonly errno: number;

  /** `detail` is the kernel's own error text, if any. */
  constructor(errno: number, detail?: string, options?: ErrorOptions) {
    super(`${nameOf(errno)}${detail === undefined || detail === "" ? "" : ` (${detail})`}`, options);
    this.errno = errno;
  }
}

/** The received data is malformed or unexpected. */
export class NetlinkFormatError extends Error {
  override readonly name = "NetlinkFormatError";
}

/** The Linux error numbers (asm-generic/errno.h) that this library handles. */
export const ERRNO = {
  EPERM: 1,
  ENOENT: 2,
  EINTR: 4,
  EACCES: 13,
  EBUSY: 16,
  ENODEV: 19,
  EINVAL: 22,
  EAFNOSUPPORT: 97,
  EPROTONOSUPPORT: 93,
  EOPNOTSUPP: 95,
  EADDRINUSE: 98,
  ETIMEDOUT: 110,
} as const;

function nameOf(errno: number): string {
  const [name, detail] = getSystemErrorMap().get(-errno) ?? [];
  return name === undefined ? `error ${errno}` : `${name}: ${detail}`;
}
