### `lockbench doctor`.
