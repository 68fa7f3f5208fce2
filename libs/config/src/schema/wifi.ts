import { z } from "zod";
import { checkedString, field } from "./field.ts";

/** The `wifi` field of the config file. */
export const ConfigWifi = z.strictObject({
  ssid: checkedString(ssidProblem).meta({
    description: "The name of the network. Required.",
    write: "the network's name in quotes, 1 to 32 bytes",
  }),
  password: field(
    checkedString(passwordProblem),
    "The WPA2 or WPA3 password. Leave it out for an open network.",
    "8 to 63 ASCII characters or 64 hexadecimal digits, in quotes, or no password line for an open network",
  ),
  hidden: field(z.boolean(), "Whether the network hides its name. Default: false.", "true or false"),
  country: field(
    checkedString(countryProblem),
    "The country in which the node is used. It determines the permitted radio channels.",
    "a two-letter ISO 3166 code, for example GB or US",
  ),
});
export type ConfigWifi = z.infer<typeof ConfigWifi>;

function ssidProblem(ssid: string): string | undefined {
  if (ssid === "") return "is empty; write the network's name";
  if (/[\p{Cc}\p{Cs}]/u.test(ssid))
    return "contains a tab, a line break or another control character; if the name has a backslash, use single quotes";
  if (ssid.includes("\uFFFD"))
    return "contains a character that was damaged when the file was saved; type it again and save the file as UTF-8";
  if (Buffer.byteLength(ssid) > 32)
    return "is longer than 32 bytes, the most that WiFi allows; check the network's name";
  return undefined;
}

function passwordProblem(password: string): string | undefined {
  if (password === "") return "is empty; write the password, or remove the line for an open network";
  if (/\p{Cc}/u.test(password))
    return "contains a tab, a line break or another control character; if the password has a backslash, use single quotes";
  if (/[^ -~]/.test(password))
    return (
      "contains a character that is not ASCII, such as an accented letter, a typographic quote or dash, or an " +
      "invisible space; type the password again in a plain text editor"
    );
  if (password.length < 8) return "is too short; a WiFi password has 8 to 63 characters";
  if (password.length > 63 && !/^[0-9A-Fa-f]{64}$/.test(password))
    return "is too long; a WiFi password has 8 to 63 characters, or exactly 64 hexadecimal digits";
  return undefined;
}

function countryProblem(country: string): string | undefined {
  if (country === "UK") return "is not an ISO 3166 code; write GB for the United Kingdom";
  return /^[A-Z]{2}$/.test(country)
    ? undefined
    : "is not a country code; write two letters, for example GB or US";
}
