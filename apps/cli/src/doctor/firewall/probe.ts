import type { Host } from "../../cluster/hosts.ts";
import { readFrom } from "../../cluster/read.ts";
import type { ProbeResult } from "../facts.ts";

export interface Target {
  /** A numeric address; a link-local one includes its zone. */
  readonly host: string;
  readonly port: number;
}

/**
 * Opens all connections at once, sends no data, and prints one result per target.
 *
 * A firewall's ICMP "port unreachable" and a closed port's TCP reset both give ECONNREFUSED. Only the socket's error queue
 * (IP_RECVERR) tells them apart, and Node cannot read it. perl-base can, and it is an essential Debian package.
 */
const SCRIPT = String.raw`
use strict; use Socket qw(:DEFAULT :addrinfo); use Errno;
use constant { SOCK_NONBLOCK => 2048, MSG_ERRQUEUE => 8192, IP_RECVERR => 11, IPV6 => 41, IPV6_RECVERR => 25 };
my ($left, @targets) = @ARGV;
my (@results, %pending);
while (my ($host, $port) = splice @targets, 0, 2) {
  push @results, "unreachable";
  my ($error, $to) = getaddrinfo($host, $port, { flags => AI_NUMERICHOST, socktype => SOCK_STREAM });
  next if $error;
  socket(my $socket, $to->{family}, SOCK_STREAM | SOCK_NONBLOCK, 0) or die "socket: $!";
  $to->{family} == AF_INET ? setsockopt($socket, 0, IP_RECVERR, 1) : setsockopt($socket, IPV6, IPV6_RECVERR, 1);
  next unless connect($socket, $to->{addr}) or $!{EINPROGRESS};
  $results[-1] = "timeout";
  $pending{$#results} = $socket;
}
while (%pending and $left > 0) {
  my $ready = "";
  vec($ready, fileno $_, 1) = 1 for values %pending;
  (my $count, $left) = select(undef, $ready, undef, $left);
  last if $count <= 0;
  for my $at (grep { vec($ready, fileno $pending{$_}, 1) } keys %pending) {
    my $socket = delete $pending{$at};
    my $errno = unpack "i", getsockopt($socket, SOL_SOCKET, SO_ERROR);
    my $icmp = defined recv($socket, my $header, 1, MSG_ERRQUEUE);
    $results[$at] = getpeername($socket) ? "open"
      : $errno == Errno::ECONNREFUSED ? ($icmp ? "rejected" : "refused")
      : $errno == Errno::ECONNRESET || $errno == Errno::EPIPE ? "open" : "unreachable";
  }
}
print "$_\n" for @results;
`;

const RESULTS: readonly ProbeResult[] = ["open", "refused", "rejected", "unreachable", "timeout"];

export interface ProbeOptions {
  readonly timeoutMs: number;
  /** A network namespace of the node to connect from. */
  readonly namespace?: string;
}

/** Tries TCP connections from a node. Returns undefined if the probe could not run there. */
export async function probe(
  origin: Host,
  targets: readonly Target[],
  { timeoutMs, namespace }: ProbeOptions,
): Promise<readonly ProbeResult[] | undefined> {
  if (targets.length === 0) return [];
  const output = await readFrom(origin, [
    ...(namespace === undefined ? [] : ["nsenter", `--net=/run/netns/${namespace}`]),
    ...["perl", "-e", SCRIPT, "--", String(timeoutMs / 1000)],
    ...targets.flatMap(({ host, port }) => [host, String(port)]),
  ]);
  const results = (output ?? "").split("\n").flatMap((line) => RESULTS.filter((result) => result === line));
  return results.length === targets.length ? results : undefined;
}

export function isPathOpen(result: ProbeResult): boolean {
  return result === "open" || result === "refused";
}
