import type { Machine } from "@cluster-os/lab";

const DIRECTORY = "/var/lib/kubelet/pki";
export const KUBELET_CERTIFICATE = `${DIRECTORY}/kubelet-client-current.pem`;

/** Replaces the kubelet's certificate with an expired one that has the same subject. Leaves it and bootstrap stopped. */
export async function expireKubeletCertificate(machine: Machine, name: string): Promise<void> {
  // A running bootstrap would start the kubelet again.
  await machine.run(["systemctl", "stop", "cluster-os-bootstrap", "kubelet"]);
  const file = (await machine.run(["readlink", "-f", KUBELET_CERTIFICATE])).trim();
  const files = [`${DIRECTORY}/expired.key`, `${DIRECTORY}/expired.crt`] as const;
  await machine.run([
    ...["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"],
    ...["-keyout", files[0], "-out", files[1], "-subj", `/O=system:nodes/CN=system:node:${name}`],
    ...["-not_before", "20250101000000Z", "-not_after", "20250201000000Z"],
  ]);
  const content = await machine.run(["cat", files[1], files[0]]);
  await machine.run(["dd", "status=none", `of=${file}`], { stdin: Buffer.from(content) });
  await machine.run(["sync", file]);
}
