//! The store's client-facing HTTP API.

use std::sync::mpsc::{Sender, channel};
use std::thread;

use http_body_util::BodyExt;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use tokio::net::TcpListener;
use tokio::{runtime, task};

use crate::Result;
use crate::store::{Event, TIMEOUT};

/// Starts an HTTP server on a new thread. The server forwards requests to the store.
pub fn serve(address: &str, events: Sender<Event>) -> Result<()> {
    let runtime = runtime::Builder::new_current_thread().enable_all().build()?;
    let listener = runtime.block_on(TcpListener::bind(address))?;
    thread::spawn(move || {
        if let Err(reason) = runtime.block_on(accept(listener, events)) {
            eprintln!("HTTP server stopped: failed to accept a connection: {reason}");
        }
    });
    Ok(())
}

async fn accept(listener: TcpListener, events: Sender<Event>) -> Result<()> {
    loop {
        let (socket, _) = listener.accept().await?;
        let events = events.clone();
        let service = service_fn(move |request| respond(request, events.clone()));
        task::spawn(http1::Builder::new().serve_connection(TokioIo::new(socket), service));
    }
}

async fn respond(request: Request<Incoming>, events: Sender<Event>) -> Result<Response<String>> {
    let route = format!("{}{}", request.method(), request.uri());
    let Ok(body) = String::from_utf8(request.collect().await?.to_bytes().into()) else {
        return Ok(Response::builder().status(400).body("request body is not valid UTF-8".into())?);
    };
    let (result, applied) = channel();
    drop(events.send(Event::Request(route, body, result)));
    let outcome = task::spawn_blocking(move || applied.recv_timeout(TIMEOUT)).await?;
    let outcome = outcome.unwrap_or_else(|_| Err("proposal outcome unknown: no commit was observed".into()));
    let (status, text) = outcome.map_or_else(|reason| (503, reason.to_string()), |text| (200, text));
    Ok(Response::builder().status(status).body(text)?)
}
