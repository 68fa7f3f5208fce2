export { parseJson } from "@cluster-os/std";
