export { SMALL_WHEEL, smallWheel, WRITE_SMALL_WHEEL } from "@cluster-os/tools/small-wheel";
