const DECIMAL = ["n", "u", "m", "", "k", "M", "G", "T", "P", "E"];
const BINARY = ["Ki", "Mi", "Gi", "Ti", "Pi", "Ei"];

/** The largest quota, 4 PiB. Twice that is no longer a safe integer. */
export const MAX_BYTES: number = 2 ** 52;

/** Converts a Kubernetes quantity such as "1.5Gi", "500M" or "1e9" to bytes. Undefined if it is none, or is above 4 PiB. */
export function bytesOf(quantity: string | undefined): number | undefined {
  const [, number, suffix = ""] =
    /^\+?(\d+\.?\d*|\.\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\d+)?$/.exec(quantity ?? "") ?? [];
  if (number === undefined) return undefined;
  const exponent = DECIMAL.includes(suffix) ? `e${3 * (DECIMAL.indexOf(suffix) - 3)}` : suffix;
  const bytes = BINARY.includes(suffix)
    ? Number(number) * 1024 ** (BINARY.indexOf(suffix) + 1)
    : Number(number + exponent);
  return bytes > 0 && bytes <= MAX_BYTES ? Math.ceil(bytes) : undefined;
}
