//! The events of the debug log before and after a backend is opened.

use std::collections::BTreeMap;

use plan::backend_spec::BackendSpec;
use servers::backends::backend::Backend;
use strategies::strategy::BackendKind;
use tracing::info;

pub(super) fn opening(kind: BackendKind, spec: &BackendSpec) {
    let backend = kind.name();
    if spec.external().is_empty() {
        info!(%backend, servers = spec.size(), "starting a managed backend");
    }
    for server in spec.external() {
        info!(%backend, address = %server.address, "checking an external backend");
    }
}

pub(super) fn ready(backend: &dyn Backend, pids: &BTreeMap<String, u32>) {
    let infos = backend.infos();
    for (node, address) in backend.nodes() {
        // A single server may be recorded under the name of its backend.
        let server = if infos.contains_key(&node) { &node } else { backend.kind().name() };
        let info = infos.get(server).cloned().unwrap_or_default();
        let pid = pids.get(server);
        let version = info.version;
        let role = info.role;
        info!(%server, %address, pid, version, role, startup_ms = info.ready_ms, "server ready");
    }
}
