import { PASSWORD_LINK_DAYS } from "@cluster-os/api";
import { renderTable } from "../../../output/table.ts";
import type { IssuedLink } from "../links.ts";
import type { Plan } from "./plan.ts";

export function renderPlan({ steps, newGroups, restored }: Plan, hasHub: boolean): string {
  const rows = steps.map(({ person, existing, action, joins, link }) => {
    const { sshKeys = [], fullName = "" } = existing?.spec ?? person;
    return [
      String(person.row),
      person.name,
      action,
      joins.join(),
      String(sshKeys.length),
      hasHub ? link : "",
      fullName,
    ];
  });
  const kept = steps.filter(({ existing }) => existing).length;
  const withOtherKeys = steps
    .filter(
      ({ person, existing }) =>
        existing && person.sshKeys.some((key) => !existing.spec?.sshKeys?.includes(key)),
    )
    .map(({ person }) => person.name);
  const withoutEmail = steps
    .filter(({ person, existing }) => existing && person.email && !existing.spec?.email)
    .map(({ person }) => person.name);
  const list = (title: string, names: readonly string[]): string =>
    names.length > 0 ? `${title}: ${names.join(", ")}\n` : "";
  return [
    renderTable(["ROW", "NAME", "ACTION", "JOINS", "KEYS", "LINK", "FULL NAME"], rows),
    `Plan: ${steps.length - kept} to add, ${kept} to keep\n`,
    list("New groups", newGroups),
    list("Removed names that get their old files back", restored),
    list("Existing users who do not get the file's SSH keys", withOtherKeys),
    list("Existing users who get the file's address only with `user email`", withoutEmail),
  ].join("");
}

export function renderLinks({ steps }: Plan, links: ReadonlyMap<string, IssuedLink>): string {
  const rows = steps.flatMap(({ person: { name } }) => {
    const link = links.get(name);
    return link ? [[name, link.passwordLink]] : [];
  });
  const earlier = steps.some(({ link }) => link === "has a link")
    ? "\nEarlier links stay valid. If they are lost, add --new-links."
    : "";
  if (rows.length === 0) return `There are no new links.${earlier}`;
  const title = `Give each person their link to set a password. It works once, within ${PASSWORD_LINK_DAYS} days:`;
  return `\n${title}\n${renderTable(["NAME", "LINK"], rows).trimEnd()}${earlier}`;
}

/** The output of `cluster-os user import -o json`. */
export function importView({ steps, newGroups }: Plan, links?: ReadonlyMap<string, IssuedLink>): object {
  const users = steps.map(({ person: { row, name, fullName, email }, action, joins }) => ({
    row,
    name,
    fullName,
    email,
    action,
    joins,
    ...links?.get(name),
  }));
  return { newGroups, users };
}
