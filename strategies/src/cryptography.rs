//! Selects the TLS crypto provider. `rustls` has no default if a program enables a second one.

use rustls::crypto::CryptoProvider;
use rustls::{ClientConfig, ConfigBuilder, WantsVerifier};

/// The provider of all connections.
#[expect(deprecated, reason = "aws-lc-rs adds post-quantum key exchange, but a long build of C")]
pub(crate) fn provider() -> CryptoProvider {
    rustls::crypto::ring::default_provider()
}

/// Installs the provider for the whole process, unless one is installed. Call it before a client
/// library configures TLS.
pub fn choose() {
    // An error means that a provider is already installed.
    let _ = provider().install_default();
}

/// Begins the TLS configuration of a client.
pub(crate) fn client() -> ConfigBuilder<ClientConfig, WantsVerifier> {
    ClientConfig::builder_with_provider(provider().into())
        .with_safe_default_protocol_versions()
        .expect("the provider has cipher suites for TLS 1.2 and 1.3")
}
