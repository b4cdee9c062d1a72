//! Starts, calls and stops `rafthttp test-cluster`.

use std::io::{self, BufRead, BufReader, ErrorKind, Read, Write};
use std::net::TcpStream;
use std::process::{self, Child, ChildStdout, Command, ExitStatus, Stdio};
use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::sync::{Mutex, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};
use std::{env, fs};

use serde_json::Value;

use super::text;

/// In a checkout, the executable may first have to build itself.
const START_TIMEOUT: Duration = Duration::from_secs(600);
/// A process that takes longer to respond to a trivial request is considered hung.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(20);
/// The interval between such requests, and the time that the process gets to exit.
const POLL_INTERVAL: Duration = Duration::from_secs(5);
const PROBE: &str = "GET /v1/faults";

/// The process. It inherits standard error, so that what it prints there survives a crash of the test.
#[derive(Debug)]
pub(super) struct Process {
    pub(super) description: Value,
    child: Mutex<Child>,
    reader: JoinHandle<()>,
}

impl Process {
    pub(super) fn start(names: impl IntoIterator<Item = impl AsRef<str>>) -> io::Result<Process> {
        let executable = env::var_os("RAFTHTTP").filter(|path| !path.is_empty()).unwrap_or("rafthttp".into());
        let mut command = Command::new(&executable);
        command.args(["test-cluster", &format!("--parent={}", process::id()), "--log-level=error", "--"]);
        command.args(names.into_iter().map(|name| name.as_ref().to_owned()));
        for (name, _) in env::vars_os() {
            // These are options that are meant for a real sidecar.
            if name.as_encoded_bytes().starts_with(b"RAFTHTTP_") && name != "RAFTHTTP_JAVA_OPTS" {
                command.env_remove(name);
            }
        }
        let mut child = command.stdin(Stdio::null()).stdout(Stdio::piped()).spawn().map_err(|error| {
            io::Error::other(format!(
                "cannot run {executable:?} ({error}); add rafthttp to the PATH, or set RAFTHTTP to its path. \
                 In a checkout of rafthttp, that is bin/rafthttp, which needs JDK 17 and Maven"
            ))
        })?;
        let output = child.stdout.take().expect("the output is piped");
        let (sender, announcement) = mpsc::channel();
        let reader = thread::spawn(move || read_output(output, &sender));
        let process = Process { description: Value::Null, child: Mutex::new(child), reader };
        match announcement.recv_timeout(START_TIMEOUT) {
            Ok(description) => Ok(Process { description, ..process }),
            Err(RecvTimeoutError::Timeout) => Err(process.fail(&format!("did not start within {START_TIMEOUT:?}"))),
            Err(RecvTimeoutError::Disconnected) => Err(process.fail("did not start")),
        }
    }

    /// Waits for as long as the process responds to other requests, because a run has no fixed duration.
    pub(super) fn request(&self, method_and_path: &str, body: &str) -> io::Result<Value> {
        match self.exchange(method_and_path, body) {
            Ok((true, document)) => Ok(document),
            Ok((false, document)) => Err(io::Error::other(text(&document["error"]))),
            Err(error) => Err(self.fail(&format!("did not respond: {error}"))),
        }
    }

    /// Returns whether the status is 200, and the body. Uses HTTP/1.0, whose response ends with the connection.
    fn exchange(&self, method_and_path: &str, body: &str) -> io::Result<(bool, Value)> {
        let host = text(&self.description["url"]).replace("http://", "");
        let is_probe = method_and_path == PROBE;
        let (mut stream, mut response) = (TcpStream::connect(&host)?, Vec::new());
        stream.set_read_timeout(Some(if is_probe { RESPONSE_TIMEOUT } else { POLL_INTERVAL }))?;
        let headers = format!("Host: {host}\r\nContent-Type: application/json\r\nContent-Length: {}", body.len());
        stream.write_all(format!("{method_and_path} HTTP/1.0\r\n{headers}\r\n\r\n{body}").as_bytes())?;
        while let Err(error) = stream.read_to_end(&mut response) {
            match error.kind() {
                ErrorKind::WouldBlock | ErrorKind::TimedOut if is_probe => return Err(ErrorKind::TimedOut.into()),
                ErrorKind::WouldBlock | ErrorKind::TimedOut => self.exchange(PROBE, "")?,
                _ => return Err(error),
            };
        }
        let response = String::from_utf8_lossy(&response);
        let document = response.split_once("\r\n\r\n").ok_or(ErrorKind::UnexpectedEof)?.1.parse()?;
        Ok((response.split(' ').nth(1) == Some("200"), document))
    }

    /// Stops the process, and adds its exit status to the problem.
    fn fail(&self, problem: &str) -> io::Error {
        let status = self.stop().map_or_else(|error| format!("cannot clean up: {error}"), |status| status.to_string());
        io::Error::other(format!("the process {problem} ({status}); its output is on standard error"))
    }

    /// Waits for the process to exit, kills it if it does not, and deletes its files. Idempotent.
    pub(super) fn stop(&self) -> io::Result<ExitStatus> {
        let mut child = self.child.lock().unwrap_or_else(PoisonError::into_inner);
        let deadline = Instant::now() + POLL_INTERVAL;
        while (child.try_wait()?.is_none() || !self.reader.is_finished()) && Instant::now() < deadline {
            thread::sleep(Duration::from_millis(10));
        }
        child.kill()?;
        let status = child.wait()?;
        match self.description["directory"].as_str().map(fs::remove_dir_all) {
            Some(Err(error)) if error.kind() != ErrorKind::NotFound => Err(error),
            _ => Ok(status),
        }
    }
}

/// Finds the announcement, and copies everything else, such as the JVM's warnings, to standard error.
fn read_output(output: ChildStdout, announcement: &Sender<Value>) {
    for line in BufReader::new(output).split(b'\n').map_while(Result::ok) {
        let line = String::from_utf8_lossy(&line);
        let (other, json) = line.split_at(line.find(r#"{"cluster":"#).unwrap_or(line.len()));
        let is_announced = json.parse().is_ok_and(|description| announcement.send(description).is_ok());
        let other = if is_announced { other } else { &line };
        if !other.is_empty() {
            // Without a standard error, the pipe must still be drained.
            let _ = writeln!(io::stderr(), "{other}");
        }
    }
}
