//! A replicated key-value store built on raft-rs, with a persistent log. Members communicate only
//! through rafthttp sidecars. See docs/guides/example-stores.md for how to run a cluster.

mod disk;
mod http;
mod process;
mod record;
mod store;
mod synced;

use std::sync::mpsc::{Sender, channel};
use std::thread;

use disk::Disk;
use process::{Options, Result, Stderr, parse_id};
use rafthttp_sidecar::raft_rs::Transport;
use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::iterator::Signals;
use slog::{Drain, Level, Logger, Never, OwnedKVList, Record, o};
use store::{Event, Store, TIMEOUT};
use tokio::net::TcpListener;
use tokio::{runtime, task};

fn main() {
    process::main(run)
}

fn run(options: Options) -> Result<()> {
    let log = Logger::root(Stderr, o!());
    let (events, inbox) = channel();
    let wake = events.clone();
    let transport = Transport::start(options.sidecar, move || drop(wake.send(Event::Arrived)))?;
    let (to_store, mut signals) = (events.clone(), Signals::new([SIGINT, SIGTERM])?);
    thread::spawn(move || signals.forever().try_for_each(|_| to_store.send(Event::Signal)));
    let runtime = runtime::Builder::new_current_thread().enable_all().build()?;
    let listener = runtime.block_on(TcpListener::bind(&options.listen))?;
    thread::spawn(move || {
        runtime.block_on(http::serve(listener, move |route, body| request(events.clone(), route, body)))
    });
    let disk = Disk::open(&options.data)?;
    Store::open(options.member, options.urls, disk, !options.joins, transport, &log)?.run(&inbox)
}

/// Passes an HTTP request to the store's thread.
async fn request(events: Sender<Event>, route: String, body: String) -> Result<String> {
    let (result, applied) = channel();
    drop(events.send(Event::Request(route, body, result)));
    let outcome = task::spawn_blocking(move || applied.recv_timeout(TIMEOUT)).await?;
    outcome.unwrap_or_else(|_| Err("proposal outcome unknown: no commit was observed".into()))
}

impl Drain for Stderr {
    type Ok = ();
    type Err = Never;

    fn log(&self, record: &Record, _: &OwnedKVList) -> std::result::Result<(), Never> {
        if record.level().is_at_least(Level::Info) {
            eprintln!("{}", record.msg());
        }
        Ok(())
    }
}
