import { z } from "zod";
import { FRONT_DOOR_CA_SECRET, userNameOf, type ClusterUserObject } from "@cluster-os/api";
import { AddressClaim, clientOf } from "./client-address.ts";
import { stampOf, type Credentials } from "./credentials.ts";
import { Passwords, type AccountsContext } from "./passwords.ts";
import { Rejection } from "./rejection.ts";
import type { Router } from "./server.ts";
import type { Setup } from "./setup.ts";
import { issueSlurmToken } from "./slurm-token.ts";
import { changedKeys, keyView } from "./ssh-keys.ts";
import { commonTimeZone } from "./time-zone.ts";
import { viewOf } from "./user-view.ts";

const WithPassword = AddressClaim.extend({ password: z.string() });
const LoginBody = WithPassword.extend({ name: z.string() });
const SetupBody = LoginBody.extend({ code: z.string(), fullName: z.string().nullish() });
const LinkBody = WithPassword.extend({ token: z.string() });
const EmailBody = z.object({ email: z.string() });
const NewPasswordBody = WithPassword.extend({ newPassword: z.string() });
const KeysBody = WithPassword.extend({ add: z.array(z.string()), remove: z.array(z.string()) });

export function accountsRouter(context: AccountsContext, setup: Setup): Router {
  const { store } = context;
  const passwords = new Passwords(context);
  const requireUser = async (name: string): Promise<ClusterUserObject> => {
    const user = await store.enabledUser(name);
    if (!user) throw new Rejection(404, "There is no such user, or the user is disabled.");
    return user;
  };
  const currentAccount = async (user: ClusterUserObject): Promise<object> =>
    accountOf({ user, passwordHash: await store.passwordHash(userNameOf(user)) });
  return async (route, body) => {
    const name = /^\w+ \/v1\/users\/([^/]+)/.exec(route)?.[1] ?? "";
    switch (route.replace(/ \/v1\/users\/[^/]+/, " /v1/users/NAME")) {
      case "POST /v1/login": {
        const login = parse(LoginBody, body);
        return accountOf(await passwords.login(login.name, login.password, await clientOf(store, login)));
      }
      case "POST /v1/password": {
        const change = parse(LinkBody, body);
        return accountOf(
          await passwords.setByLink(change.token, change.password, await clientOf(store, change)),
        );
      }
      case "GET /v1/setup":
        return { needed: await setup.isNeeded() };
      case "POST /v1/setup": {
        const request = parse(SetupBody, body);
        return currentAccount(await setup.createAdministrator(request, await clientOf(store, request)));
      }
      case "POST /v1/find-by-email":
        return currentAccount(await store.userWithEmail(parse(EmailBody, body).email));
      case "GET /v1/users/NAME":
        return currentAccount(await requireUser(name));
      case "POST /v1/users/NAME/password": {
        const change = parse(NewPasswordBody, body);
        const client = await clientOf(store, change);
        return accountOf(await passwords.change(name, change.password, change.newPassword, client));
      }
      case "POST /v1/users/NAME/ssh-keys": {
        const change = parse(KeysBody, body);
        const client = await clientOf(store, change);
        const { user } = await passwords.login(name, change.password, client);
        const keys = changedKeys(user, change);
        await store.setSshKeys(user, keys);
        const fingerprints = keys.map((line) => keyView(line).fingerprint);
        context.logger.info("changed SSH keys", { user: name, client, fingerprints });
        return {};
      }
      case "POST /v1/users/NAME/slurm-token":
        return issueSlurmToken(context, await requireUser(name));
      case "GET /v1/time-zone":
        return { name: commonTimeZone(await store.nodes()) };
      case "GET /v1/ca.crt": {
        const certificate = (await store.secret(FRONT_DOOR_CA_SECRET))?.data?.["tls.crt"];
        if (!certificate) throw new Rejection(404, "The cluster has no certificate authority.");
        return Buffer.from(certificate, "base64").toString("utf8");
      }
      default:
        throw new Rejection(404, "The accounts service has no such route.");
    }
  };
}

function accountOf(credentials: Credentials): object {
  const { user, passwordHash } = credentials;
  return {
    ...viewOf(user),
    stamp: stampOf(credentials),
    hasPassword: passwordHash !== undefined,
    sshKeys: (user.spec?.sshKeys ?? []).map(keyView),
  };
}

function parse<T>(schema: z.ZodType<T>, body: unknown): T {
  const result = schema.safeParse(body);
  if (result.success) return result.data;
  const field = result.error.issues[0]?.path.join(".");
  throw new Rejection(400, field ? `The field ${field} must be text.` : "The request must be a JSON object.");
}
