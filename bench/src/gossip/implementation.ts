/** A member's report of another member's status. */
export interface MemberEvent {
  /** The other member's number, from 1. */
  readonly subject: number;
  readonly isAlive: boolean;
}

/** The configuration of one member: a process with its own network namespace and address. */
export interface MemberConfig {
  /** From 1. */
  readonly number: number;
  /** In 10.0.0.0/16. */
  readonly address: string;
  /** An empty directory for this member. */
  readonly directory: string;
  /** The random seed, which differs between groups. */
  readonly seed: number;
  /** How many members the group has. */
  readonly size: number;
}

/** A gossip implementation. Each member is a process that prints one line per membership event to standard output. */
export interface GossipImplementation {
  readonly name: string;
  /** Returns the command that starts a member with no known peers. */
  command(seat: MemberConfig): Promise<readonly string[]>;
  /** Reports whether this line means that the member is ready for a join command. */
  isReady(line: string): boolean;
  /** Parses a line of output. Returns undefined if it is not a membership event. */
  read(line: string): MemberEvent | undefined;
  /** Sends all `members` the command to join through the address `seed`. Resolves when the commands are sent. */
  join(members: readonly MemberHandle[], seed: string): Promise<void>;
}

/** A running member that accepts commands. */
export interface MemberHandle {
  readonly config: MemberConfig;
  /** Writes a line to its standard input. */
  writeLine(line: string): void;
}

export function addressOf(number: number): string {
  return `10.0.${number >> 8}.${number & 255}`;
}
