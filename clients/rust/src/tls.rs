//! The TLS handshake with the sidecar.

use std::io;
use std::path::Path;
use std::sync::Arc;

use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName};
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

pub(crate) async fn connect(stream: TcpStream, name: &str, ca_file: &Path) -> io::Result<TlsStream<TcpStream>> {
    let ca_error =
        |error: &dyn std::error::Error| io::Error::other(format!("cannot load CA file {}: {error}", ca_file.display()));
    let mut roots = RootCertStore::empty();
    for certificate in CertificateDer::pem_file_iter(ca_file).map_err(|error| ca_error(&error))? {
        let certificate = certificate.map_err(|error| ca_error(&error))?;
        roots.add(certificate).map_err(|error| ca_error(&error))?;
    }
    // The ring provider does not support post-quantum key exchange. This is acceptable because the
    // sidecar's JVM does not support it either.
    #[allow(deprecated)]
    let provider = tokio_rustls::rustls::crypto::ring::default_provider();
    let config = ClientConfig::builder_with_provider(Arc::new(provider))
        .with_safe_default_protocol_versions()
        .map_err(io::Error::other)?
        .with_root_certificates(roots)
        .with_no_client_auth();
    let name = ServerName::try_from(name.to_string()).map_err(io::Error::other)?;
    TlsConnector::from(Arc::new(config)).connect(name, stream).await
}
