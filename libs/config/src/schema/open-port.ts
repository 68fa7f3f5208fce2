/** The syntax of an `openPorts` entry: `443/tcp` or `60000-61000/udp`. */
export const OPEN_PORT = /^[1-9][0-9]{0,4}(-[1-9][0-9]{0,4})?[/](tcp|udp)$/;

/** The most entries that an `openPorts` list may have. */
export const MAX_OPEN_PORTS = 64;

/** Whether `text` is a valid `openPorts` entry. */
export function isOpenPort(text: string): boolean {
  const [first = 0, last = first] = text.split("/")[0]?.split("-").map(Number) ?? [];
  return OPEN_PORT.test(text) && first <= last && last <= 65_535;
}
