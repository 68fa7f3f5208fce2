/** One-time links and setup codes, which the accounts service of JupyterHub redeems. */
import {
  isAdministrator,
  jupyterHubUrl,
  newPasswordLink,
  newSetupCode,
  PASSWORD_LINK_DAYS,
  PASSWORD_LINKS_SECRET,
  passwordLinksData,
  passwordLinkUrl,
  readPasswordLinks,
  SETUP_CODE_SECRET,
  setupCodeData,
  userNameOf,
  type ClusterUserObject,
  type JupyterHubObject,
} from "@cluster-os/api";
import { CommandError } from "@cluster-os/std";
import { systemRng } from "@cluster-os/std/drivers";
import type { Context } from "../../cluster/context.ts";
import { OPEN_PORT } from "../status/jupyter.ts";
import type { UserApi } from "./api.ts";

export interface IssuedLink {
  readonly passwordLink: string;
  readonly passwordLinkExpiresAt: string;
}

export async function requireJupyterHub(api: UserApi, { program }: Context): Promise<JupyterHubObject> {
  const hub = await api.jupyterHub();
  if (hub) return hub;
  throw new CommandError("this cluster has no JupyterHub, whose page accepts links and setup codes", {
    hint: `${program} user passwd NAME, or install the package cluster-os-jupyter`,
  });
}

/** Replaces any earlier links of the users, in one write. The result's keys are their names. */
export async function issueLinks(
  api: UserApi,
  hub: JupyterHubObject,
  users: readonly ClusterUserObject[],
  { clock }: Context,
): Promise<ReadonlyMap<string, IssuedLink>> {
  const issued = users.map((user) => ({
    name: userNameOf(user),
    ...newPasswordLink(user, clock.wallTime(), systemRng),
  }));
  await api.updateSecret("store the password links", PASSWORD_LINKS_SECRET, (data) => {
    const links = readPasswordLinks(data, clock.wallTime());
    for (const { name, link } of issued) links.set(name, link);
    return passwordLinksData(links);
  });
  const url = jupyterHubUrl(hub.spec);
  return new Map(
    issued.map(({ name, token, link }) => [
      name,
      { passwordLink: passwordLinkUrl(url, token), passwordLinkExpiresAt: link.expiresAt },
    ]),
  );
}

export async function issueLink(
  api: UserApi,
  hub: JupyterHubObject,
  user: ClusterUserObject,
  context: Context,
): Promise<IssuedLink> {
  return (await issueLinks(api, hub, [user], context)).get(userNameOf(user)) as IssuedLink;
}

export function revokeLink(api: UserApi, name: string, { clock }: Context): Promise<void> {
  return api.updateSecret(`revoke the link of ${name}`, PASSWORD_LINKS_SECRET, (data) => {
    const links = readPasswordLinks(data, clock.wallTime());
    return links.delete(name) ? passwordLinksData(links) : undefined;
  });
}

export async function describeLink(
  name: string,
  link: IssuedLink,
  { lab, program }: Context,
): Promise<string> {
  const { pathname, hash } = new URL(link.passwordLink);
  const lines = [
    `Give ${name} this link to set a password. It works once, within ${PASSWORD_LINK_DAYS} days:`,
    `  ${link.passwordLink}`,
  ];
  if ((await lab.machines()).length > 0)
    lines.push(
      `On this host, with \`${program} open\`:`,
      `  https://localhost:${OPEN_PORT}${pathname}${hash}`,
    );
  return lines.join("\n");
}

/** Replaces any earlier code. */
export async function issueSetupCode(
  api: UserApi,
  users: readonly ClusterUserObject[],
  { program }: Context,
): Promise<string> {
  const administrator = users.find(isAdministrator);
  if (administrator) {
    const name = userNameOf(administrator);
    throw new CommandError(`a setup code creates the first administrator, and ${name} already is one`, {
      hint: `${program} user link ${name}, or ${program} user add NAME --admin`,
    });
  }
  const code = newSetupCode(systemRng);
  await api.updateSecret("create a setup code", SETUP_CODE_SECRET, () => setupCodeData(code));
  return code;
}
