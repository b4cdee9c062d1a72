//! The options, the log and the exit status. Shared with examples/openraft.

use std::collections::{BTreeMap, HashMap};
use std::{env, process};

use rafthttp_sidecar::{Config, Error};

pub type Result<T> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;

/// The same options as in examples/etcd-raft, in the form `--name=value`.
pub struct Options {
    pub member: u64,
    pub urls: BTreeMap<u64, String>,
    pub sidecar: Config,
    pub listen: String,
    pub data: String,
    pub joins: bool,
}

pub fn main(run: fn(Options) -> Result<()>) {
    log::set_logger(&Stderr).expect("no other logger is set");
    log::set_max_level(log::LevelFilter::Info);
    let Err(reason) = parse(&env::args().collect::<Vec<_>>()).and_then(run) else { return };
    eprintln!("{reason}");
    // Exit status 3 signals that a restart will not help, for example because the member was
    // removed from the cluster.
    process::exit(if matches!(reason.downcast_ref(), Some(Error::Removed(_) | Error::WrongMember(_))) { 3 } else { 1 });
}

fn parse(arguments: &[String]) -> Result<Options> {
    let options: HashMap<_, _> = arguments.iter().map(|entry| entry.split_once('=').unwrap_or((entry, ""))).collect();
    let option = |name, default| *options.get(name).unwrap_or(&default);
    let (member, cluster) = (parse_id(option("--id", "1"))?, parse_id(option("--cluster", "1"))?);
    let mut urls = BTreeMap::new();
    for entry in option("--members", "").split(',') {
        let (id, url) = entry.split_once('=').ok_or("invalid --members: expected ID=URL,ID=URL,...")?;
        urls.insert(parse_id(id)?, url.to_string());
    }
    let mut sidecar = Config::new(option("--node", "http://127.0.0.1:2381"), member, cluster);
    if let Some(file) = options.get("--node-token-file") {
        sidecar = sidecar.token_file(file);
    }
    if let Some(file) = options.get("--node-trusted-ca-file") {
        sidecar = sidecar.ca_file(file);
    }
    Ok(Options {
        member,
        urls,
        sidecar,
        listen: option("--listen", "127.0.0.1:8080").into(),
        data: option("--data", "data").into(),
        joins: options.contains_key("--join"),
    })
}

pub fn parse_id(hex: &str) -> Result<u64> {
    Ok(u64::from_str_radix(hex, 16).map_err(|_| format!("invalid ID {hex:?}: expected 1 to 16 hexadecimal digits"))?)
}

/// Writes log records to stderr.
pub struct Stderr;

impl log::Log for Stderr {
    fn enabled(&self, _: &log::Metadata) -> bool {
        true
    }

    fn log(&self, record: &log::Record) {
        eprintln!("{}", record.args());
    }

    fn flush(&self) {}
}
