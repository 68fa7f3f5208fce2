/** Submits one of the hub's forms as a browser would, and exchanges the session for an API token. */
import { request, type HttpResponse } from "./http.ts";

export interface FormRequest {
  readonly hub: string;
  /** For example /hub/login. */
  readonly path: string;
  readonly fields: Readonly<Record<string, string>>;
  readonly user: string;
}

export interface Session {
  /** For the API. */
  readonly token: string;
  /** For the hub's pages. */
  readonly cookie: string;
}

/** A rejected form returns the page's status and no session. */
export interface FormResult {
  readonly status: number;
  readonly session?: Session;
}

export async function submitForm({ hub, path, fields, user }: FormRequest): Promise<FormResult> {
  const cookies = new Map<string, string>();
  const cookieHeader = (): string => [...cookies].map(([name, value]) => `${name}=${value}`).join("; ");
  const send = async (target: string, body?: string, type = "application/json"): Promise<HttpResponse> => {
    const response = await request({
      url: hub + target,
      headers: {
        cookie: cookieHeader(),
        "x-xsrftoken": cookies.get("_xsrf") ?? "",
        ...(body !== undefined && { "content-type": type }),
      },
      ...(body !== undefined && { method: "POST", body }),
    });
    for (const cookie of response.cookies) {
      const [, name = "", value = ""] = /^([^=]+)=([^;]*)/.exec(cookie) ?? [];
      cookies.set(name, value);
    }
    return response;
  };
  await send(path);
  const { status } = await send(
    path,
    new URLSearchParams(fields).toString(),
    "application/x-www-form-urlencoded",
  );
  if (status !== 302 && status !== 303) return { status };
  // A new session has a new XSRF token.
  await send("/hub/home");
  const created = await send(`/hub/api/users/${user}/tokens`, "{}");
  if (created.status >= 300)
    throw new Error(`the hub rejected the request for an API token: ${created.status} ${created.text}`);
  const { token } = JSON.parse(created.text) as { readonly token: string };
  return { status, session: { token, cookie: cookieHeader() } };
}
