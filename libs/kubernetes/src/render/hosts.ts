import { API_NAME } from "../settings.ts";

const ENTRY = `127.0.0.1 ${API_NAME}`;

/** Returns /etc/hosts with the API name resolving only to the local balancer. Other lines are kept. */
export function withApiName(hosts: string): string {
  const lines = hosts.split("\n");
  const others = lines.filter((line) => !namesApi(line));
  // Accept the entry at any position, because other programs also maintain lines in this file and would move it again.
  if (lines.includes(ENTRY) && others.length === lines.length - 1) return hosts;
  while (others.at(-1) === "") others.pop();
  return `${[...others, ENTRY].join("\n")}\n`;
}

function namesApi(line: string): boolean {
  const [code = ""] = line.split("#");
  return code.trim().split(/\s+/).slice(1).includes(API_NAME);
}
