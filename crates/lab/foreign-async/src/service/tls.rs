//! The settings of TLS. Each process computes the same certificate, because Ed25519 signs without random numbers.

use std::sync::Arc;

use rcgen::{CertificateParams, KeyPair, date_time_ymd};
use tokio_rustls::rustls::crypto::{CryptoProvider, ring};
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::rustls::{ClientConfig, RootCertStore, ServerConfig};

use super::Result;

/// The name in the certificate of the server.
pub const NAME: &str = "texts.test";

/// The bytes before an Ed25519 key in PKCS #8.
const KEY_PREFIX: &[u8] = b"\x30\x2e\x02\x01\x00\x30\x05\x06\x03\x2b\x65\x70\x04\x22\x04\x20";

pub fn server() -> Result<ServerConfig> {
    let builder = ServerConfig::builder_with_provider(provider()).with_safe_default_protocol_versions()?;
    Ok(builder.with_no_client_auth().with_single_cert(vec![certificate()?], key())?)
}

pub fn client() -> Result<ClientConfig> {
    let mut roots = RootCertStore::empty();
    roots.add(certificate()?)?;
    let builder = ClientConfig::builder_with_provider(provider()).with_safe_default_protocol_versions()?;
    Ok(builder.with_root_certificates(roots).with_no_client_auth())
}

#[expect(deprecated, reason = "`ring` has no post-quantum algorithms, but it builds fast")]
fn provider() -> Arc<CryptoProvider> {
    // The default, P-384, would double the time of a run.
    Arc::new(CryptoProvider { kx_groups: vec![ring::kx_group::X25519], ..ring::default_provider() })
}

fn key() -> PrivateKeyDer<'static> {
    PrivateKeyDer::Pkcs8([KEY_PREFIX, &[1; 32]].concat().into())
}

fn certificate() -> Result<CertificateDer<'static>> {
    let mut parameters = CertificateParams::new([NAME.to_owned()])?;
    // A wall clock can jump, and stays wrong after the heal.
    (parameters.not_before, parameters.not_after) = (date_time_ymd(1970, 1, 1), date_time_ymd(9999, 1, 1));
    Ok(parameters.self_signed(&KeyPair::try_from(&key())?)?.into())
}
