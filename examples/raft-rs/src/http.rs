//! The store's client-facing HTTP API. Shared with examples/openraft.

use http_body_util::BodyExt;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use tokio::net::TcpListener;

use crate::Result;

/// Passes the method and path, such as `GET/status`, and the body of each request to `handler`.
pub async fn serve<F>(listener: TcpListener, handler: impl Fn(String, String) -> F + Clone + Send + 'static)
where
    F: Future<Output = Result<String>> + Send + 'static,
{
    loop {
        let socket = match listener.accept().await {
            Ok((socket, _)) => socket,
            Err(reason) => return eprintln!("HTTP server stopped: failed to accept a connection: {reason}"),
        };
        let handler = handler.clone();
        let service = service_fn(move |request| respond(request, handler.clone()));
        tokio::spawn(http1::Builder::new().serve_connection(TokioIo::new(socket), service));
    }
}

async fn respond<F>(request: Request<Incoming>, handler: impl FnOnce(String, String) -> F) -> Result<Response<String>>
where
    F: Future<Output = Result<String>>,
{
    let route = format!("{}{}", request.method(), request.uri());
    let Ok(body) = String::from_utf8(request.collect().await?.to_bytes().into()) else {
        return Ok(Response::builder().status(400).body("request body is not valid UTF-8".into())?);
    };
    let outcome = handler(route, body).await;
    let (status, text) = outcome.map_or_else(|reason| (503, reason.to_string()), |text| (200, text));
    Ok(Response::builder().status(status).body(text)?)
}
