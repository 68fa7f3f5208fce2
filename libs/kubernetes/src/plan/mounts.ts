/**
 * Returns the mount points strictly below a directory, deepest first, from /proc/self/mountinfo (proc_pid_mountinfo(5)). They
 * hold volumes or network shares, and must be unmounted before the directory is emptied.
 */
export function mountsBelow(mountInfo: string, directory: string): readonly string[] {
  return mountInfo
    .split("\n")
    .map((line) => line.split(" ")[4] ?? "")
    .map((path) =>
      path.replace(/\\([0-7]{3})/g, (_, digits: string) => String.fromCharCode(parseInt(digits, 8))),
    )
    .filter((path) => path.startsWith(`${directory}/`))
    .sort((left, right) => right.length - left.length);
}
