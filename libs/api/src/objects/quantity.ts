const DECIMAL = ["n", "u", "m", "", "k", "M", "G", "T", "P", "E"];
const BINARY = ["Ki", "Mi", "Gi", "Ti", "Pi", "Ei"];

/** Converts a Kubernetes quantity such as "1.5Gi", "500m" or "1e9" to a number. Undefined if it is none. */
export function parseQuantity(quantity: string | undefined): number | undefined {
  const [, number, suffix = ""] =
    /^\+?(\d+\.?\d*|\.\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\d+)?$/.exec(quantity ?? "") ?? [];
  if (number === undefined) return undefined;
  if (BINARY.includes(suffix)) return Number(number) * 1024 ** (BINARY.indexOf(suffix) + 1);
  return Number(number + (DECIMAL.includes(suffix) ? `e${3 * (DECIMAL.indexOf(suffix) - 3)}` : suffix));
}
