//! A replicated key-value store built on raft-rs, with a persistent log. Members communicate only
//! through rafthttp sidecars. See docs/guides/your-raft-library.md for how to run a cluster.

mod disk;
mod http;
mod store;

use std::collections::{BTreeMap, HashMap};
use std::sync::mpsc::channel;
use std::{env, process, thread};

use disk::Disk;
use rafthttp_sidecar::raft_rs::Transport;
use rafthttp_sidecar::{Config, Error};
use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::iterator::Signals;
use slog::{Drain, Level, Logger, Never, OwnedKVList, Record, o};
use store::{Event, Store};

type Result<T> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;

fn main() {
    let Err(reason) = run(&env::args().collect::<Vec<_>>()) else { return };
    eprintln!("{reason}");
    // Exit status 3 signals that a restart will not help, for example because the member was
    // removed from the cluster.
    process::exit(if matches!(reason.downcast_ref(), Some(Error::Removed(_) | Error::WrongMember(_))) { 3 } else { 1 });
}

/// Runs the store. Accepts the same options as examples/go-raft, in the form `--name=value`.
fn run(arguments: &[String]) -> Result<()> {
    let options: HashMap<_, _> = arguments.iter().map(|entry| entry.split_once('=').unwrap_or((entry, ""))).collect();
    let option = |name, default| *options.get(name).unwrap_or(&default);
    let (member, cluster) = (parse_id(option("--id", "1"))?, parse_id(option("--cluster", "1"))?);
    let mut urls = BTreeMap::new();
    for entry in option("--members", "").split(',') {
        let (id, url) = entry.split_once('=').ok_or("invalid --members: expected ID=URL,ID=URL,...")?;
        urls.insert(parse_id(id)?, url.to_string());
    }
    log::set_logger(&Stderr).map_err(|error| error.to_string())?;
    log::set_max_level(log::LevelFilter::Info);
    let log = Logger::root(Stderr, o!());
    let (events, inbox) = channel();
    let (wake, config) = (events.clone(), Config::new(option("--node", "http://127.0.0.1:2381"), member, cluster));
    let transport = Transport::start(config, move || drop(wake.send(Event::Arrived)))?;
    let (to_store, mut signals) = (events.clone(), Signals::new([SIGINT, SIGTERM])?);
    thread::spawn(move || signals.forever().try_for_each(|_| to_store.send(Event::Signal)));
    http::serve(option("--listen", "127.0.0.1:8080"), events)?;
    let disk = Disk::open(option("--data", "data"))?;
    Store::open(member, urls, disk, !options.contains_key("--join"), transport, &log)?.run(&inbox)
}

fn parse_id(hex: &str) -> Result<u64> {
    Ok(u64::from_str_radix(hex, 16).map_err(|_| format!("invalid ID {hex:?}: expected 1 to 16 hexadecimal digits"))?)
}

/// Writes the log records of the transport (`log`) and of Raft (`slog`) to stderr.
struct Stderr;

impl log::Log for Stderr {
    fn enabled(&self, _: &log::Metadata) -> bool {
        true
    }

    fn log(&self, record: &log::Record) {
        eprintln!("{}", record.args());
    }

    fn flush(&self) {}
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
