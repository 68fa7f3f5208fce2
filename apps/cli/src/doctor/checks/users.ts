import { finding, type Finding } from "../catalogue.ts";
import type { MachineFacts } from "../facts.ts";

export function checkAccounts({ accountProblems = [] }: MachineFacts): readonly Finding[] {
  return accountProblems.map(({ node, user, message }) =>
    finding(
      "account-problem",
      `${user === undefined ? "accounts" : `the account ${user}`} on ${node}: ${message}`,
    ),
  );
}
