import { z } from "zod";
import { PRIORITY, type Chain, type Rule, type Ruleset, type Statement, type Table } from "./ruleset.ts";

/**
 * Renders the input for `nft --json --file` that replaces a table in one transaction. No packet sees a partial ruleset, and a
 * rejected one changes nothing. It adds the table first, because deleting a missing table is an error.
 */
export function renderReplacement(table: Table, { chains }: Ruleset): string {
  const add = { add: { table } };
  return render([add, { delete: { table } }, add, ...chains.flatMap((chain) => renderChain(table, chain))]);
}

/** Renders the input that removes a table, whether or not it exists. */
export function renderRemoval(table: Table): string {
  return render([{ add: { table } }, { delete: { table } }]);
}

function renderChain(table: Table, { name, type, hook, rules }: Chain): readonly object[] {
  const tableRef = { family: table.family, table: table.name };
  const base = { ...tableRef, name, type, hook, prio: PRIORITY[type], policy: "accept" };
  return [
    { add: { chain: base } },
    ...rules.map((rule) => ({ add: { rule: { ...tableRef, chain: name, ...rule } } })),
  ];
}

function render(commands: readonly object[]): string {
  return `${JSON.stringify({ nftables: commands }, undefined, 1)}\n`;
}

const Chains = z.object({
  chain: z.object({
    name: z.string(),
    type: z.string().optional(),
    hook: z.string().optional(),
    prio: z.number().optional(),
    policy: z.string().optional(),
  }),
});
const FlaggedTable = z.object({
  table: z.object({ flags: z.union([z.string().min(1), z.array(z.unknown()).min(1)]) }),
});
const Rules = z.object({
  rule: z.object({
    chain: z.string(),
    comment: z.string().default(""),
    expr: z.array(z.record(z.string(), z.unknown())),
  }),
});

/**
 * Parses the output of `nft --json list table`. It includes foreign rules with any statements, so that they show up as
 * differences from the plan.
 */
export function parseTable(json: string): Ruleset {
  const { nftables } = z.object({ nftables: z.array(z.unknown()) }).parse(JSON.parse(json));
  const rules = nftables.flatMap((entry) => Rules.safeParse(entry).data?.rule ?? []);
  const chains = nftables.flatMap((entry) => Chains.safeParse(entry).data?.chain ?? []);
  return {
    ...(nftables.some((entry) => FlaggedTable.safeParse(entry).success) && { hasFlags: true }),
    chains: chains.map(({ name, type, hook, ...settings }) => ({
      ...foreignSettings({ type, ...settings }),
      name,
      type: type as Chain["type"],
      hook: hook as Chain["hook"],
      rules: rules
        .filter(({ chain }) => chain === name)
        .map(({ comment, expr }): Rule => ({ comment, expr: expr as unknown as readonly Statement[] })),
    })),
  };
}

const Maps = z.object({ map: z.object({ elem: z.array(z.tuple([z.string(), z.string()])) }) });

/** Parses the output of `nft --json list map` for a map of addresses. */
export function parseMap(json: string): ReadonlyMap<string, string> {
  const { nftables } = z.object({ nftables: z.array(z.unknown()) }).parse(JSON.parse(json));
  return new Map(nftables.flatMap((entry) => Maps.safeParse(entry).data?.map.elem ?? []));
}

function foreignSettings({
  type,
  prio,
  policy = "accept",
}: Omit<z.infer<typeof Chains>["chain"], "name">): Pick<Chain, "foreignSettings"> {
  const settings = [
    ...(prio === undefined || prio === PRIORITY[type as Chain["type"]] ? [] : [`priority ${prio}`]),
    ...(policy === "accept" ? [] : [`policy ${policy}`]),
  ];
  return settings.length === 0 ? {} : { foreignSettings: settings.join(" ") };
}
