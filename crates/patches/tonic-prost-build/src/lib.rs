//! The part of `tonic-prost-build` that the build script of `etcd-client` calls, with `protox` in place of `protoc`.

use std::io;

use tonic_build::{CodeGenBuilder, manual};

/// Generates messages and gRPC clients.
#[derive(Debug)]
pub struct Builder;

/// Creates a builder.
pub fn configure() -> Builder {
    Builder
}

impl Builder {
    /// Accepts only `false`.
    ///
    /// # Panics
    ///
    /// If server code is requested.
    #[must_use]
    pub fn build_server(self, enable: bool) -> Self {
        assert!(
            !enable,
            "server code is not supported: disable etcd-client's build-server feature"
        );
        self
    }

    /// Writes one Rust file per package to `OUT_DIR`.
    pub fn compile_protos(self, files: &[&str], includes: &[&str]) -> io::Result<()> {
        let descriptors = protox::compile(files, includes).map_err(io::Error::other)?;
        prost_build::Config::new().service_generator(Box::new(self)).compile_fds(descriptors)
    }
}

impl prost_build::ServiceGenerator for Builder {
    fn generate(&mut self, service: prost_build::Service, code: &mut String) {
        let client =
            Service { methods: service.methods.iter().map(method).collect(), source: service };
        let tokens = CodeGenBuilder::new()
            .emit_package(true)
            .build_transport(false)
            .generate_client(&client, "");
        code.push_str(&tokens.to_string());
    }
}

/// Unlike `manual::Service`, keeps the Rust name (`Kv`) apart from the name on the wire (`KV`).
struct Service {
    source: prost_build::Service,
    methods: Vec<manual::Method>,
}

impl tonic_build::Service for Service {
    type Comment = String;
    type Method = manual::Method;

    fn name(&self) -> &str {
        &self.source.name
    }

    fn package(&self) -> &str {
        &self.source.package
    }

    fn identifier(&self) -> &str {
        &self.source.proto_name
    }

    fn methods(&self) -> &[Self::Method] {
        &self.methods
    }

    fn comment(&self) -> &[String] {
        &[]
    }
}

fn method(source: &prost_build::Method) -> manual::Method {
    let mut method = manual::Method::builder()
        .name(&source.name)
        .route_name(&source.proto_name)
        .input_type(format!("super::{}", source.input_type))
        .output_type(format!("super::{}", source.output_type))
        .codec_path("tonic_prost::ProstCodec");
    if source.client_streaming {
        method = method.client_streaming();
    }
    if source.server_streaming {
        method = method.server_streaming();
    }
    method.build()
}
