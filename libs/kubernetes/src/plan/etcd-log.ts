/**
 * Reads and patches the tail of etcd's write-ahead log, in the format of its `wal` package. Each frame is a 64-bit little-endian
 * length, whose highest byte counts the padding to a multiple of eight bytes, and a protobuf record {1: type, 2: checksum, 3:
 * data}. The checksum is a CRC-32C over the data of all records so far. The rest of the file is zeros.
 */
const RECORD = { entry: 2, state: 3, checksum: 4 } as const;

/** Bytes to write into a file at an offset. */
export interface FilePatch {
  readonly offset: number;
  readonly bytes: Uint8Array;
}

/**
 * Returns a patch for the newest log file that marks all its entries as committed. The last surviving member may have received an
 * entry without learning that it was committed, and dropping that entry would lose an acknowledged write. `firstIndex` is the
 * file's first entry index, from its name. Throws if the file is not such a log.
 */
export function commitAllEntries(file: Uint8Array, firstIndex: bigint): FilePatch {
  const { end, checksum, state, lastIndex } = readLog(file);
  if (!state) throw new Error("etcd's log does not record which entries were committed");
  const { 1: term = 0n, 2: vote = 0n } = readFields(state).numbers;
  const data = writeFields({ 1: term, 2: vote, 3: lastIndex ?? firstIndex - 1n });
  const record = frame(RECORD.state, data, updateChecksum(checksum, data));
  // Zero any partial write from a power cut, which etcd would read as a corrupt record.
  let used = file.length;
  while (used > end && file[used - 1] === 0) used -= 1;
  const bytes = new Uint8Array(Math.max(record.length, used - end));
  bytes.set(record);
  return { offset: end, bytes };
}

interface Log {
  /** The offset of the next record. */
  readonly end: number;
  readonly checksum: number;
  /** The most recent state record. */
  readonly state: Uint8Array | undefined;
  readonly lastIndex: bigint | undefined;
}

function readLog(file: Uint8Array): Log {
  const view = new DataView(file.buffer, file.byteOffset, file.byteLength);
  let log: Log = { end: 0, checksum: 0, state: undefined, lastIndex: undefined };
  while (log.end + 8 <= file.length) {
    const header = view.getBigUint64(log.end, true);
    const length = Number(header & 0xff_ffff_ffff_ffffn);
    const padding = header >> 63n === 1n ? Number((header >> 56n) & 7n) : 0;
    const end = log.end + 8 + length + padding;
    if (length === 0 || end > file.length) return log;
    const { numbers, data } = readFields(file.subarray(log.end + 8, log.end + 8 + length));
    const type = Number(numbers[1] ?? 0n);
    const storedChecksum = Number(numbers[2] ?? 0n);
    const checksum = type === RECORD.checksum ? storedChecksum : updateChecksum(log.checksum, data);
    // The record was only partly written to disk.
    if (checksum !== storedChecksum) return log;
    log = {
      end,
      checksum,
      state: type === RECORD.state ? data : log.state,
      lastIndex: type === RECORD.entry ? readFields(data).numbers[3] : log.lastIndex,
    };
  }
  return log;
}

function frame(type: number, data: Uint8Array, checksum: number): Uint8Array {
  const head = writeFields({ 1: BigInt(type), 2: BigInt(checksum) });
  const record = Uint8Array.of(...head, 0x1a, ...writeNumber(BigInt(data.length)), ...data);
  const padding = (8 - (record.length % 8)) % 8;
  const bytes = new Uint8Array(8 + record.length + padding);
  const mark = padding === 0 ? 0n : BigInt(0x80 | padding) << 56n;
  new DataView(bytes.buffer).setBigUint64(0, BigInt(record.length) | mark, true);
  bytes.set(record, 8);
  return bytes;
}

/** Decodes a protobuf message into its varint fields by number, and the bytes of field 3, if any. */
function readFields(message: Uint8Array): {
  readonly numbers: Readonly<Record<number, bigint>>;
  readonly data: Uint8Array;
} {
  const numbers: Record<number, bigint> = {};
  let data = new Uint8Array();
  let at = 0;
  const next = (): bigint => {
    let value = 0n;
    for (let shift = 0n; at < message.length; shift += 7n) {
      const byte = BigInt(message[at++] as number);
      value |= (byte & 0x7fn) << shift;
      if (byte < 0x80n) break;
    }
    return value;
  };
  while (at < message.length) {
    const key = Number(next());
    const value = next();
    if ((key & 7) === 0) numbers[key >> 3] = value;
    else if (key >> 3 === 3) data = message.slice(at, at + Number(value));
    if ((key & 7) === 2) at += Number(value);
  }
  return { numbers, data };
}

function writeFields(numbers: Readonly<Record<number, bigint>>): Uint8Array {
  return Uint8Array.from(
    Object.entries(numbers).flatMap(([field, value]) => [Number(field) << 3, ...writeNumber(value)]),
  );
}

function writeNumber(value: bigint): readonly number[] {
  return value < 0x80n ? [Number(value)] : [Number(value & 0x7fn) | 0x80, ...writeNumber(value >> 7n)];
}

/** CRC-32C (Castagnoli), reflected. */
const CHECKSUMS = Uint32Array.from({ length: 256 }, (_, byte) => {
  let value = byte;
  for (let bit = 0; bit < 8; bit += 1) value = value & 1 ? (value >>> 1) ^ 0x82f63b78 : value >>> 1;
  return value;
});

function updateChecksum(before: number, data: Uint8Array): number {
  let value = ~before;
  for (const byte of data) value = (CHECKSUMS[(value ^ byte) & 0xff] as number) ^ (value >>> 8);
  return ~value >>> 0;
}
