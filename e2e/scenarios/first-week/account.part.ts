import { readFile } from "node:fs/promises";
import { JUPYTERHUB_OPERATOR_NAME, NAMESPACE } from "@cluster-os/api";
import type { Lab, Machine } from "@cluster-os/lab";
import { HubUser } from "@cluster-os/tools/jupyter-client";
import { expect } from "chai";
import { kubectl, must } from "../../support/cluster-os.ts";
import { addHubUser, NAMESPACE_FLAG, newPassword, reachHub, type HubAccess } from "../../support/jupyter.ts";
import { eventually } from "../../support/scenario.ts";
import { laptopKey, runAs, ssh, uniqueName } from "../../support/users.ts";

export function account(lab: Lab): void {
  describe("a user's own account", () => {
    const name = uniqueName("own");
    let password = newPassword();
    let machine: Machine;
    let hub: HubAccess;
    let user: HubUser;
    let cookie: string;

    async function logIn(): Promise<void> {
      const form = {
        hub: hub.url,
        user: name,
        path: "/hub/login?existing=1",
        fields: { username: name, password },
      };
      const { status, session = expect.fail(`the login returned ${status}`) } = await hub.client.call(
        "submitForm",
        form,
      );
      user = new HubUser(hub.client, hub.url, name, session);
      cookie = session.cookie;
    }

    async function changeKeys(fields: Readonly<Record<string, string>>, expected = 302): Promise<void> {
      const _xsrf = /_xsrf=([^;]+)/.exec(cookie)?.[1] ?? "";
      const { status, text } = await hub.client.call("request", {
        url: `${hub.url}/hub/account`,
        method: "POST",
        headers: { cookie, "content-type": "application/x-www-form-urlencoded" },
        body: new URLSearchParams({ _xsrf, change: "keys", current: password, ...fields }).toString(),
      });
      expect(status, /"error".{0,400}/s.exec(text)?.[0]).to.equal(expected);
    }

    /** The new login makes the hub check the account at once, instead of within a minute. */
    async function expectOnlyNewLogin(): Promise<void> {
      const old = user;
      await logIn();
      expect((await old.request("/hub/api/user")).status, "the old token").to.equal(403);
      expect((await old.page("/hub/home")).status, "the old cookie").to.equal(302);
      expect((await user.page("/hub/home")).status, "the new cookie").to.equal(200);
    }

    async function operatorLog(): Promise<string> {
      const selector = `--selector=app.kubernetes.io/name=${JUPYTERHUB_OPERATOR_NAME}`;
      const lines = (await kubectl("logs", `--namespace=${NAMESPACE}`, selector, "--tail=500")).split("\n");
      return lines.filter((line) => line.includes(name)).join("\n");
    }

    before(async () => {
      machine = await lab.machine(1);
      hub = await reachHub(lab, machine);
      await addHubUser(hub, name, password);
      await logIn();
    });

    after(async () => {
      await user.stop().finally(() => must(["user", "remove", name]));
    });

    it("adds and removes an SSH key, with the current password only", async () => {
      const file = `${await laptopKey(lab)}.pub`;
      const keys = await readFile(file, "utf8");
      const whoami = () => ssh(lab, name, machine, "whoami").catch(String);
      await changeKeys({ keys, current: "mistyped" }, 401);
      await changeKeys({ keys });
      await eventually("the key works", async () => expect((await whoami()).trim()).to.equal(name));
      const [, fingerprint = "none"] = (await lab.laptop().run(["ssh-keygen", "-lf", file])).split(" ");
      expect((await user.page("/hub/account")).text).to.include(fingerprint);
      await changeKeys({ remove: fingerprint });
      await eventually("the key is rejected", async () =>
        expect(await whoami()).to.include("Permission denied"),
      );
    });

    it("is not blocked by wrong passwords from a shell that claims the laptop's address", async () => {
      const log = await operatorLog();
      expect(log, "the front door signs addresses").not.to.include("unverified");
      const laptop = /\d+(\.\d+){3}/.exec(log)?.[0] ?? expect.fail(`no address in: ${log}`);
      const address = await kubectl(
        "get",
        "service",
        "hub",
        NAMESPACE_FLAG,
        "--output=jsonpath={.spec.clusterIP}",
      );
      const body = JSON.stringify({ auth: { username: name, password: "mistyped" } });
      const url = `http://${address.trim()}:8081/hub/api/users/${name}/tokens?attempt=[1-20]`;
      const curl = `curl -sS --noproxy '*' -m 20 -H 'X-Forwarded-For: ${laptop}' -d '${body}' '${url}'`;
      const { stdout, stderr } = await runAs(machine, name, curl);
      await logIn();
      expect(await operatorLog(), stderr + stdout).to.include(`unverified ${laptop}`);
    });

    it("cannot serve a service worker for the whole origin", async () => {
      const headers = { "Service-Worker-Allowed": "/", "X-Own": "yes" };
      const config = JSON.stringify({ ServerApp: { tornado_settings: { headers } } });
      await runAs(machine, name, `mkdir -p .jupyter; echo '${config}' >.jupyter/jupyter_server_config.json`);
      await user.start("pod");
      const curl = ["curl", "-sSi", "-m", "30", "--cacert", hub.caFile, "-H", "Service-Worker: script"];
      const get = (path: string) => lab.laptop().run([...curl, `${hub.url}/user/${name}${path}`]);
      expect(await get("/api"))
        .to.match(/^x-own/im)
        .and.not.match(/^service-worker-allowed/im);
      expect(await get("")).to.match(/^HTTP\S+ 403/);
    });

    it("loses its logins and tokens in a password reset, and keeps its server", async () => {
      password = newPassword();
      await must(["user", "passwd", name, "--password-stdin"], { input: password });
      await expectOnlyNewLogin();
      expect((await user.request(`/user/${name}/api/status`)).status).to.equal(200);
    });

    it("does not get them back after disable and enable", async () => {
      for (const verb of ["disable", "enable"]) await must(["user", verb, name]);
      await expectOnlyNewLogin();
    });
  });
}
