/**
 * The end of etcd's write-ahead log, as its package `wal` writes it: frames of a length (64 bits, little-endian, of which the highest byte
 * counts the zeros that fill up to eight), and a protobuf record {1: type, 2: checksum, 3: data}. The checksum is CRC-32C over the data of all
 * records so far. After the last one the file is zeros.
 */
const RECORD = { entry: 2, state: 3, checksum: 4 } as const;

/** What is to be written into a file, and where. */
export interface FilePatch {
  readonly offset: number;
  readonly bytes: Uint8Array;
}

/**
 * A log says up to which entry it is known that a majority has agreed. This has the newest file of a log say so of all its entries. Who
 * is the last member of a cluster that had agreed may have heard of an entry, and not that it was agreed on; to go on without it would
 * lose what was acknowledged. `firstIndex` is that of the first entry that the file may hold, which its name tells. Throws where the
 * file is no such log.
 */
export function agreeOnAll(file: Uint8Array, firstIndex: bigint): FilePatch {
  const { end, checksum, state, lastIndex } = readLog(file);
  if (!state) throw new Error("etcd's log does not record which entries were committed");
  const { 1: term = 0n, 2: vote = 0n } = readFields(state).numbers;
  const data = writeFields({ 1: term, 2: vote, 3: lastIndex ?? firstIndex - 1n });
  const record = frame(RECORD.state, data, updateChecksum(checksum, data));
  // What a loss of power left half-written would be taken for a broken record.
  let used = file.length;
  while (used > end && file[used - 1] === 0) used -= 1;
  const bytes = new Uint8Array(Math.max(record.length, used - end));
  bytes.set(record);
  return { offset: end, bytes };
}

interface Log {
  /** Where the next record goes. */
  readonly end: number;
  readonly checksum: number;
  /** The newest state that was written. */
  readonly state: Uint8Array | undefined;
  readonly lastIndex: bigint | undefined;
}

function readLog(file: Uint8Array): Log {
  const view = new DataView(file.buffer, file.byteOffset, file.byteLength);
  let log: Log = { end: 0, checksum: 0, state: undefined, lastIndex: undefined };
  while (log.end + 8 <= file.length) {
    const header = view.getBigUint64(log.end, true);
    const length = Number(header & 0xff_ffff_ffff_ffffn);
    const filling = header >> 63n === 1n ? Number((header >> 56n) & 7n) : 0;
    const end = log.end + 8 + length + filling;
    if (length === 0 || end > file.length) return log;
    const { numbers, data } = readFields(file.subarray(log.end + 8, log.end + 8 + length));
    const type = Number(numbers[1] ?? 0n);
    const said = Number(numbers[2] ?? 0n);
    const checksum = type === RECORD.checksum ? said : updateChecksum(log.checksum, data);
    // The rest of it did not reach the disk.
    if (checksum !== said) return log;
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
  const filling = (8 - (record.length % 8)) % 8;
  const bytes = new Uint8Array(8 + record.length + filling);
  const mark = filling === 0 ? 0n : BigInt(0x80 | filling) << 56n;
  new DataView(bytes.buffer).setBigUint64(0, BigInt(record.length) | mark, true);
  bytes.set(record, 8);
  return bytes;
}

/** Numbers by their fields, and the bytes of field 3, where that holds some. */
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
