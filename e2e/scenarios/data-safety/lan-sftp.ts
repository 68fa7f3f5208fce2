import { existsSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { LAN, type Lab } from "@cluster-os/lab";
import { execa } from "execa";

const PORT = 2222;

/** TREE DIRECTORY: runs the tree's sshd on an overlay, with DIRECTORY/data as /data. */
const SCRIPT = `cd "$2"
mount -t tmpfs tmpfs scratch && mkdir scratch/upper scratch/work scratch/root && root=$PWD/scratch/root
mount -t overlay overlay -o "lowerdir=$1,upperdir=$PWD/scratch/upper,workdir=$PWD/scratch/work" "$root"
mount -t tmpfs tmpfs "$root/dev" && touch "$root/dev/null" && mount --bind /dev/null "$root/dev/null"
mkdir -p "$root/data" "$root/run/sshd" && mount --bind data "$root/data"
cp host-key "$root/etc/" && install -m 644 key.pub "$root/etc/"
chroot "$root" useradd --uid 2222 --home-dir /data --password '*' archive && chown 2222 data
exec chroot "$root" /usr/sbin/sshd -D -e -f /dev/null -h /etc/host-key -o ListenAddress=${LAN.router}:${PORT} \\
  -o AllowUsers=archive -o AuthorizedKeysFile=/etc/key.pub -o 'Subsystem=sftp internal-sftp' -o ForceCommand=internal-sftp`;

export interface SftpServer extends AsyncDisposable {
  /** The argument of `cluster-os backup setup`. */
  readonly target: string;
  /** The private key that may log in, on this host. */
  readonly keyFile: string;
}

/** Runs OpenSSH on the lab's router. Its keys and files are in the host's `directory`, and so outlive the lab. */
export async function serveSftp(lab: Lab, directory: string): Promise<SftpServer> {
  const { stdout: tree } = await execa(join(import.meta.dirname, "../../../tools/root-tree/build.sh"), [
    "--path",
  ]);
  for (const name of ["data", "scratch"])
    await mkdir(join(directory, name), { recursive: true, mode: 0o700 });
  for (const key of ["key", "host-key"].map((name) => join(directory, name)))
    if (!existsSync(key)) await execa("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", key]);
  const isolated = [
    `--net=${await lab.router().networkNamespace()}`,
    "unshare",
    "--mount",
    "--pid",
    "--kill-child",
  ];
  const server = execa("nsenter", [...isolated, "sh", "-ec", SCRIPT, "sftp", tree, directory], {
    reject: false,
    killSignal: "SIGKILL",
  });
  await new Promise<void>((resolve, reject) => {
    server.stderr.on("data", (text: Buffer) => text.includes("Server listening") && resolve());
    void server.then(({ stderr }) => reject(new Error(`the SFTP server exited: ${stderr}`)));
  });
  return {
    target: `sftp://archive@${LAN.router}:${PORT}//data/repository`,
    keyFile: join(directory, "key"),
    async [Symbol.asyncDispose]() {
      server.kill();
      await server;
    },
  };
}
