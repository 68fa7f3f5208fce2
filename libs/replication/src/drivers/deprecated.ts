/** Released names of exports that were renamed. Only index.ts imports this file. */
export {
  /** @deprecated Use `openDirectoryStore`. */
  openDirectoryStore as openFolderStore,
  /** @deprecated Use `DirectoryStoreOptions`. */
  type DirectoryStoreOptions as FolderStoreOptions,
} from "./directory-store.ts";
