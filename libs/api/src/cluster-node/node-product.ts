/** What tells a person which PC a node is. */
import { z } from "zod";

export const PRODUCT_TEXT_MAX = 64;
export const NODE_DESCRIPTION_MAX = 100;
/** A {@link NodeProduct} as JSON. It is not in the status, because node-agent rewrites a status with a field that it does not know. */
export const PRODUCT_ANNOTATION = "cluster-os.dev/product";

const Text = z.string().max(PRODUCT_TEXT_MAX).optional();

export const NodeProduct = z.object({
  make: Text.describe("The manufacturer."),
  model: Text.describe("The model name."),
  serial: Text.describe("The serial number."),
});
export type NodeProduct = z.infer<typeof NodeProduct>;

export interface PcDetails {
  readonly description?: string | undefined;
  readonly product?: NodeProduct | undefined;
}

/** Makes text from a user, firmware or another node safe for one line of a terminal or a message. */
export function plainLine(text: string, maxLength: number = 1000): string {
  const line = text.replaceAll(/[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]+/gu, " ").trim();
  return line.slice(0, maxLength).toWellFormed();
}

/** For example `room 2, left; Dell Inc. OptiPlex 7050, serial 4XK2`. Empty if nothing is known. */
export function describePc({ description, product: { make, model, serial } = {} }: PcDetails): string {
  const name = [make && model?.startsWith(make) ? undefined : make, model].filter(Boolean).join(" ");
  const product = [name, serial && `serial ${serial}`].filter(Boolean).join(", ");
  return plainLine([description, product].filter(Boolean).join("; "));
}
