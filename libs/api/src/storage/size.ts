import { patternString } from "../resources/rules.ts";

const SIZE = /^[1-9][0-9]{0,5}(Mi|Gi|Ti)$/;
const UNITS = ["", "Ki", "Mi", "Gi", "Ti", "Pi"];

/** A size such as 500Mi, 20Gi or 2Ti. */
export const StorageSize = patternString(
  SIZE,
  8,
  "a size is a whole number with Mi, Gi or Ti, for example 50Gi",
);

/** The bytes of a whole number with a binary suffix, such as "20Gi". Undefined for any other text. */
export function storageBytes(text: string): number | undefined {
  const [, digits, unit = ""] = /^([0-9]+)(Ki|Mi|Gi|Ti|Pi)?$/.exec(text) ?? [];
  if (digits === undefined) return undefined;
  return Math.min(Number(digits) * 1024 ** UNITS.indexOf(unit), Number.MAX_SAFE_INTEGER);
}

/** Formats a readable Kubernetes quantity, such as "1.5Gi" or "320Gi". */
export function storageSizeText(bytes: number): string {
  const power = Math.max(
    0,
    UNITS.findLastIndex((_, at) => bytes >= 1024 ** at),
  );
  const value = bytes / 1024 ** power;
  return `${value < 10 ? Math.round(value * 10) / 10 : Math.round(value)}${UNITS[power] ?? ""}`;
}
