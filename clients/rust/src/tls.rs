//! The TLS handshake with the sidecar.

use std::error::Error as StdError;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use crate::rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use crate::rustls::client::{WebPkiServerVerifier, verify_server_name};
use crate::rustls::pki_types::pem::PemObject;
use crate::rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use crate::rustls::{self, CertificateError, ClientConfig, DigitallySignedStruct, Error, SignatureScheme};

#[derive(Clone, Debug)]
pub(crate) enum Tls {
    CaFile(PathBuf),
    Custom(Arc<ClientConfig>),
}

impl Tls {
    pub(crate) async fn connect(&self, host: &str, stream: TcpStream) -> io::Result<TlsStream<TcpStream>> {
        let config = match self {
            Tls::Custom(config) => config.clone(),
            Tls::CaFile(path) => load(path)
                .await
                .map_err(|error| io::Error::other(format!("cannot load CA file {}: {error}", path.display())))?,
        };
        let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
        TlsConnector::from(config).connect(name, stream).await
    }
}

async fn load(ca_file: &Path) -> Result<Arc<ClientConfig>, Box<dyn StdError + Send + Sync>> {
    let pem = tokio::fs::read(ca_file).await?;
    let trusted = CertificateDer::pem_slice_iter(&pem).collect::<Result<Vec<_>, _>>()?;
    let mut roots = rustls::RootCertStore::empty();
    trusted.iter().try_for_each(|certificate| roots.add(certificate.clone()))?;
    // ring has no post-quantum key exchange, but neither has the sidecar's JVM.
    #[allow(deprecated)]
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let webpki = WebPkiServerVerifier::builder_with_provider(roots.into(), provider.clone()).build()?;
    let config = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(Verifier { webpki, trusted }))
        .with_no_client_auth();
    Ok(Arc::new(config))
}

/// Verifies like rustls, but also accepts a server certificate that is itself in the CA file. `openssl req -x509`
/// marks a self-signed certificate as a CA, and webpki never accepts a CA as a server.
#[derive(Debug)]
struct Verifier {
    webpki: Arc<WebPkiServerVerifier>,
    trusted: Vec<CertificateDer<'static>>,
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        match self.webpki.verify_server_cert(certificate, intermediates, name, ocsp, now) {
            // `Other` wraps webpki's CaUsedAsEndEntity. The validity period has been checked by then; the name has not.
            Err(Error::InvalidCertificate(CertificateError::Other(_))) if self.trusted.contains(certificate) => {
                verify_server_name(&certificate.try_into()?, name).map(|()| ServerCertVerified::assertion())
            }
            result => result,
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.webpki.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.webpki.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.webpki.supported_verify_schemes()
    }
}
