import { addonsModule } from "./addons/module.ts";
import { apiAccessModule } from "./api-access/module.ts";
import { backupModule } from "./backup/module.ts";
import { controlPlaneModule } from "./control-plane/module.ts";
import { departureModule } from "./departure/module.ts";
import { firewallModule } from "./firewall/module.ts";
import { hostModule } from "./host/module.ts";
import { ImagesModule } from "./images/module.ts";
import { KubernetesModule } from "./kubernetes/module.ts";
import { lanModule } from "./lan/module.ts";
import { statusModule } from "./local-api/module.ts";
import { meshModule } from "./mesh/module.ts";
import type { Module, ModuleContext } from "./module.ts";
import { monitoringModule } from "./monitoring/module.ts";
import { netbootModule } from "./netboot/module.ts";
import { peerApiModule } from "./peer-api/module.ts";
import { recoveryModule } from "./recovery/module.ts";
import { shutdownModule } from "./shutdown/module.ts";
import { snapshotsModule } from "./snapshots/module.ts";
import { timeModule } from "./time/module.ts";
import { timeZoneModule } from "./time/zone-module.ts";
import { UpgradeModule } from "./upgrades/module.ts";

/** Creates all of bootstrap's modules. A module can depend only on those above it. */
export async function createModules(context: ModuleContext): Promise<readonly Module[]> {
  const modules: Module[] = [];
  const add = <T extends Module>(module: T): T => {
    modules.push(module);
    return module;
  };
  add(hostModule(context));
  const mesh = add(meshModule(context));
  const firewall = add(await firewallModule(context));
  const lan = add(lanModule(context, { firewall }));
  const time = add(timeModule(context, { mesh }));
  const { controlPlane, trust, probe } = add(controlPlaneModule(context));
  const { snapshots } = add(snapshotsModule(context, { controlPlane, trust }));
  const upgrade = add(new UpgradeModule(context, { controlPlane, snapshots }));
  const kubernetes = add(
    new KubernetesModule(context, { mesh, firewall, time, controlPlane, probe, upgrade }),
  );
  const images = add(new ImagesModule(context, { upgrade }));
  const { zone } = add(timeZoneModule(context, { images }));
  add(apiAccessModule(context));
  add(netbootModule(context));
  add(addonsModule(context, { firewall, controlPlane }));
  const backup = add(backupModule(context, { controlPlane }));
  const monitoring = add(monitoringModule(context, { mesh, controlPlane, backup }));
  add(shutdownModule(context, { monitoring }));
  add(recoveryModule(context, { kubernetes, snapshots }));
  const departure = add(departureModule(context, { mesh, firewall, lan, controlPlane, kubernetes }));
  const status = add(
    statusModule(context, {
      mesh,
      firewall,
      time,
      zone,
      controlPlane,
      kubernetes,
      images,
      departure,
      monitoring,
      upgrade,
    }),
  );
  add(peerApiModule(context, { mesh, status, modules }));
  return modules;
}
