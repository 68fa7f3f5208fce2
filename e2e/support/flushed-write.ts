/**
 * Defines the shell function `flushed_write DIRECTORY NAME`, which writes a file that contains its own name. It succeeds only once the file
 * and its directory entry are flushed.
 */
export const FLUSHED_WRITE = `flushed_write() {
  echo "$2" | dd of="$1/$2" conv=fsync status=none && sync "$1"
}`;
