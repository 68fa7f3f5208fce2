/** Released names of exports that were renamed. Only index.ts imports this file. */
export {
  /** @deprecated Use `DesiredMesh`. */
  type DesiredMesh as MeshWish,
  /** @deprecated Use `DesiredMeshInput`. */
  type DesiredMeshInput as MeshWishInput,
  /** @deprecated Use `DesiredPeer`. */
  type DesiredPeer as PeerWish,
  /** @deprecated Use `desiredMesh`. */
  desiredMesh as meshWish,
} from "./desired-mesh.ts";
export {
  /** @deprecated Use `DesiredLink`. */
  type DesiredLink as LinkWish,
} from "./plan-link.ts";
export {
  /** @deprecated Use `probePath`. */
  probePath as lookAtPath,
  /** @deprecated Use `PathProbeResult`. */
  type PathProbeResult as PathCarries,
} from "./path.ts";
export {
  /** @deprecated Use `LinkScope`. */
  type LinkScope as LinkPlace,
  /** @deprecated Use `linkScopeOf`. */
  linkScopeOf as placeOf,
} from "./link-scope.ts";
