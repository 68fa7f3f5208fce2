/** The client for bootstrap's local API. */
export * from "./local-api-client.ts";
