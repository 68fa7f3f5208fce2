/** The fencer's client: extends the program's deadline, stops the program and reads its status. */
export * from "./client.ts";
export * from "./status.ts";
