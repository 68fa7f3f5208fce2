import { isIP } from "node:net";
import { z } from "zod";
import { FRONT_DOOR_CA_SECRET, type ClusterUserObject } from "@cluster-os/api";
import { Passwords, type AccountsContext } from "./passwords.ts";
import { Refusal } from "./refusal.ts";
import type { Router } from "./server.ts";
import type { Setup } from "./setup.ts";
import { issueSlurmToken } from "./slurm-token.ts";
import { viewOf } from "./user-view.ts";

/** The browser's address. Requests without a valid one share a rate limit. */
const client = z
  .string()
  .max(64)
  .refine((text) => isIP(text) !== 0)
  .catch("unknown");
const LoginBody = z.object({ name: z.string(), password: z.string(), client });
const SetupBody = LoginBody.extend({ code: z.string(), fullName: z.string().nullish() });
const PasswordBody = z.object({ token: z.string(), password: z.string(), client });

export function accountsRouter(context: AccountsContext, setup: Setup): Router {
  const { store } = context;
  const passwords = new Passwords(context);
  const requireUser = async (name: string): Promise<ClusterUserObject> => {
    const user = await store.enabledUser(name);
    if (!user) throw new Refusal(404, "There is no such user, or the user is disabled.");
    return user;
  };
  return async (route, body) => {
    const name = /^\w+ \/v1\/users\/([^/]+)/.exec(route)?.[1] ?? "";
    switch (route.replace(/ \/v1\/users\/[^/]+/, " /v1/users/NAME")) {
      case "POST /v1/login": {
        const login = parse(LoginBody, body);
        return viewOf(await passwords.login(login.name, login.password, login.client));
      }
      case "POST /v1/password": {
        const change = parse(PasswordBody, body);
        return viewOf(await passwords.setByLink(change.token, change.password, change.client));
      }
      case "GET /v1/setup":
        return { needed: await setup.isNeeded() };
      case "POST /v1/setup": {
        const request = parse(SetupBody, body);
        return viewOf(await setup.createAdministrator(request, request.client));
      }
      case "GET /v1/users/NAME":
        return viewOf(await requireUser(name));
      case "POST /v1/users/NAME/slurm-token":
        return issueSlurmToken(context, await requireUser(name));
      case "GET /v1/ca.crt": {
        const certificate = (await store.secret(FRONT_DOOR_CA_SECRET))?.data?.["tls.crt"];
        if (!certificate) throw new Refusal(404, "The cluster has no certificate authority.");
        return Buffer.from(certificate, "base64").toString("utf8");
      }
      default:
        throw new Refusal(404, "The accounts service has no such route.");
    }
  };
}

function parse<T>(schema: z.ZodType<T>, body: unknown): T {
  const result = schema.safeParse(body);
  if (result.success) return result.data;
  const field = result.error.issues[0]?.path.join(".");
  throw new Refusal(400, field ? `The field ${field} must be text.` : "The request must be a JSON object.");
}
