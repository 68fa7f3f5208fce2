import { authorized, request } from "./http.ts";

export interface StartRequest {
  readonly hub: string;
  readonly user: string;
  readonly token: string;
  readonly profile: string;
  /** The options cpus, memory, gpus and timeLimit. */
  readonly size?: Readonly<Record<string, string | number>> | undefined;
}

/** `message` is the hub's last message to the user. */
export interface StartResult {
  readonly isReady: boolean;
  readonly message: string;
}

/** Starts the user's server and follows its progress to the end. */
export async function start({ hub, user, token, profile, size }: StartRequest): Promise<StartResult> {
  const url = `${hub}/hub/api/users/${user}/server`;
  const headers = authorized(token);
  const { status, text } = await request({
    url,
    headers,
    method: "POST",
    body: JSON.stringify({ profile, ...size }),
  });
  if (status >= 300) return { isReady: false, message: `${status} ${text}` };
  const progress = await request({ url: `${url}/progress`, headers });
  const last = progress.text.split("\n").findLast((line) => line.startsWith("data:"));
  if (last === undefined) return { isReady: false, message: `${progress.status} ${progress.text}` };
  const event = JSON.parse(last.slice("data:".length)) as {
    readonly ready?: boolean;
    readonly message?: string;
  };
  return { isReady: event.ready === true, message: event.message ?? "" };
}
