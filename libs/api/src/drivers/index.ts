/** The client for bootstrap's local API. */
export {
  LocalApiClient,
  LocalApiError,
  type LocalApiClientOptions,
  type LocalApiFailure,
} from "./local-api-client.ts";
