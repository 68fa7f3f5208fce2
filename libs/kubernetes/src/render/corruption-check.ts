/** Matches both forms that kubeadm writes: a feature gate since etcd 3.6, and a flag before. */
const CHECK = /(InitialCorruptCheck|experimental-initial-corrupt-check)=(?:true|false)/;

/** Returns etcd's pod manifest with the initial corruption check enabled or disabled. */
export function withCorruptionCheck(manifest: string, isWanted: boolean): string {
  return manifest.replace(CHECK, `$1=${isWanted}`);
}
