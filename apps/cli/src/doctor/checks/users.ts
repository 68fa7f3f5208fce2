import { finding, type Finding } from "../catalogue.ts";
import type { HostFacts } from "../facts.ts";

export function checkAccounts({ accountProblems = [] }: HostFacts): readonly Finding[] {
  return accountProblems.map(({ node, user, message }) =>
    finding(
      "account-problem",
      `${user === undefined ? "accounts" : `the account ${user}`} on ${node}: ${message}`,
    ),
  );
}
