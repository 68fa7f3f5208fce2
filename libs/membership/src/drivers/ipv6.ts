/** Whether opening an IPv6 socket failed because the kernel has no IPv6, as with `ipv6.disable=1`. */
export function isIpv6Missing(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === "EAFNOSUPPORT";
}
