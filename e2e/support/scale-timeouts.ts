/** Mocha loads this first. It has no setting that multiplies the timeouts of tests and hooks, so this wraps their setter. */
import Mocha from "mocha";
import { currentCluster } from "./cluster-os.ts";

const runnable = Mocha.Runnable.prototype as { timeout: (...ms: number[]) => unknown };
const { timeout } = runnable;
runnable.timeout = function (...ms: number[]): unknown {
  return timeout.call(this, ...ms.map((one) => one * currentCluster().slowness));
};
