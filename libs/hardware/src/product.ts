import { join } from "node:path";
import { plainLine, PRODUCT_TEXT_MAX, type NodeProduct } from "@cluster-os/api";
import { readText } from "./kernel-files.ts";

/** What firmware contains when the maker has not filled in a field. */
const PLACEHOLDERS = [
  /^(to be filled.*|default( string)?|o\.?e\.?m\.?|empty|invalid|none|n\/?a|null|undefined|unknown|123456789|0123456789|1234567890)$/i,
  /^not (applicable|available|defined|present|specified)$/i,
  /^(system|chassis|base ?board) (manufacturer|name|product name|serial number|version)$/i,
  /^(type\d ?(- )?.*|all series|[0fx. -]*)$/i,
];

/** Reads the PC's make, model and serial number from DMI or the device tree. Only root can read DMI's serial numbers. */
export async function readProduct(root: string): Promise<NodeProduct> {
  const dmi = (name: string): Promise<string | undefined> => readField(join(root, "sys/class/dmi/id", name));
  const tree = (name: string): Promise<string | undefined> =>
    readField(join(root, "sys/firmware/devicetree/base", name));
  // A self-built PC describes only its mainboard.
  const make = (await dmi("sys_vendor")) ?? (await dmi("board_vendor"));
  // Lenovo's product name is a type number, and its version is the name on the case.
  const name = make?.toUpperCase() === "LENOVO" ? await dmi("product_version") : undefined;
  const model = name ?? (await dmi("product_name")) ?? (await dmi("board_name")) ?? (await tree("model"));
  const serial =
    (await dmi("product_serial")) ??
    (await dmi("chassis_serial")) ??
    (await dmi("board_serial")) ??
    (await tree("serial-number"));
  return { ...(make && { make }), ...(model && { model }), ...(serial && { serial }) };
}

async function readField(path: string): Promise<string | undefined> {
  const text = plainLine((await readText(path)) ?? "", PRODUCT_TEXT_MAX);
  return PLACEHOLDERS.some((placeholder) => placeholder.test(text)) ? undefined : text;
}
