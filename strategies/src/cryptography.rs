//! Selects the TLS crypto provider. `rustls` has no default if a program enables a second one.

/// Installs `ring` as the process-wide provider, unless one is installed. Call it before using TLS.
pub fn choose() {
    // An error means that a provider is already installed.
    let _ = rustls::crypto::ring::default_provider().install_default();
}
