import { dirname } from "node:path";
import { userNamespace } from "@cluster-os/api";
import type { ExecOptions, ExecResult, Lab } from "@cluster-os/lab";
import { findHyperkube } from "@cluster-os/tools/api-server";
import { helm } from "@cluster-os/tools/helm";
import { expect } from "chai";
import { kubectl, must } from "./cluster-os.ts";
import { eventually } from "./scenario.ts";
import { uniqueName } from "./users.ts";

export const LIST_PODS = ["get", "pods", "--request-timeout=10s"];

interface Input {
  readonly input?: string;
}

/** Stock kubectl and helm on the lab's laptop, with a kubeconfig from `cluster-os kubeconfig`. */
export class LaptopKubectl {
  readonly user: string;
  readonly #lab: Lab;
  readonly #kubeconfig: string;

  private constructor(lab: Lab, user: string, kubeconfig: string) {
    this.#lab = lab;
    this.user = user;
    this.#kubeconfig = kubeconfig;
  }

  /** An administrator starts in the namespace `default`, other users in their own. */
  static async forNewUser(lab: Lab, { admin = false } = {}): Promise<LaptopKubectl> {
    const user = uniqueName(admin ? "alan" : "ada");
    await must(["user", "add", user, "--no-wait", ...(admin ? ["--admin"] : [])]);
    return LaptopKubectl.forUser(lab, user);
  }

  /** Issues another kubeconfig. */
  static async forUser(lab: Lab, user: string): Promise<LaptopKubectl> {
    return LaptopKubectl.with(lab, user, await must(["kubeconfig", "--user", user]));
  }

  /** Saves a kubeconfig on the laptop, and waits until it works from there. */
  static async with(lab: Lab, user: string, kubeconfig: string): Promise<LaptopKubectl> {
    const binary = await findHyperkube();
    if ("missing" in binary) throw new Error(binary.missing);
    const stdin = Buffer.from(kubeconfig);
    const script = 'mkdir -p "$1"; ln -sf "$2" "$1/kubectl"; f=$(mktemp -p "$PWD/$1"); cat >"$f"; echo "$f"';
    const path = await lab.laptop().run(["sh", "-ec", script, "sh", user, binary.path], { stdin });
    const client = new LaptopKubectl(lab, user, path.trim());
    await eventually(`the kubeconfig of ${user} works`, () => client.run(LIST_PODS));
    return client;
  }

  exec(args: readonly string[], input: Input = {}): Promise<ExecResult> {
    return this.#lab.laptop().exec([`${this.user}/kubectl`, ...args], this.#options(input));
  }

  /** Returns the output of a command that has to succeed. */
  run(args: readonly string[], input: Input = {}): Promise<string> {
    return this.#lab.laptop().run([`${this.user}/kubectl`, ...args], this.#options(input));
  }

  async json<T>(args: readonly string[]): Promise<T> {
    return JSON.parse(await this.run([...args, "--output=json"])) as T;
  }

  apply(manifest: string | object): Promise<string> {
    const input = typeof manifest === "string" ? manifest : JSON.stringify(manifest);
    return this.run(["apply", "--filename=-"], { input });
  }

  async helm(args: readonly string[]): Promise<string> {
    return this.#lab.laptop().run([await helm(), ...args], this.#options({}));
  }

  /** Runs a shell script that has to succeed, in the user's directory and with kubectl on the PATH. */
  shell(script: string, input: Input = {}): Promise<string> {
    const line = `cd "$1"; PATH=$PWD:$PATH; ${script}`;
    return this.#lab.laptop().run(["sh", "-ec", line, "sh", this.user], this.#options(input));
  }

  /** Runs a program of this host as {@link shell} does, with these variables. */
  program(argv: readonly string[], env: Readonly<Record<string, string>>): Promise<ExecResult> {
    const line = 'cd "$0"; PATH=$PWD:$PATH exec "$@"';
    const options = { env: { ...env, KUBECONFIG: this.#kubeconfig } };
    return this.#lab.laptop().exec(["sh", "-ec", line, this.user, ...argv], options);
  }

  /** Waits until the API no longer accepts the kubeconfig. */
  waitUntilRejected(): Promise<void> {
    return eventually("the kubeconfig is rejected", async () =>
      expect((await this.exec(LIST_PODS)).stderr).to.contain("You must be logged in"),
    );
  }

  /** Removes the user, their namespace and their files on the laptop. */
  async remove(namespace = userNamespace(this.user)): Promise<void> {
    await must(["user", "remove", this.user]);
    await kubectl("delete", "namespace", namespace, "--ignore-not-found", "--wait=false");
    await this.#lab.laptop().run(["rm", "-r", dirname(this.#kubeconfig)]);
  }

  #options({ input }: Input): ExecOptions {
    return {
      env: { KUBECONFIG: this.#kubeconfig },
      ...(input !== undefined && { stdin: Buffer.from(input) }),
    };
  }
}
