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
import { systemRng } from "@cluster-os/std/drivers";
import { CommandError, type Context } from "../../command.ts";
import { OPEN_PORT } from "../../jupyter/summary.ts";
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

/** Replaces any earlier link of the user. */
export async function issueLink(
  api: UserApi,
  hub: JupyterHubObject,
  user: ClusterUserObject,
  { clock }: Context,
): Promise<IssuedLink> {
  const name = userNameOf(user);
  const { token, link } = newPasswordLink(user, clock.wallTime(), systemRng);
  await api.updateSecret(`create a link for ${name}`, PASSWORD_LINKS_SECRET, (data) =>
    passwordLinksData(readPasswordLinks(data, clock.wallTime()).set(name, link)),
  );
  return {
    passwordLink: passwordLinkUrl(jupyterHubUrl(hub.spec), token),
    passwordLinkExpiresAt: link.expiresAt,
  };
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
