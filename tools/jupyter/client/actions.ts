import { request } from "./http.ts";
import { runCell } from "./kernel.ts";
import { submitForm } from "./login.ts";
import { askMdns } from "./mdns.ts";
import { start } from "./servers.ts";

export const ACTIONS = { askMdns, request, runCell, start, submitForm };
export type Actions = typeof ACTIONS;
