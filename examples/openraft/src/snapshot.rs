//! The snapshot file, which is also what a leader sends to a follower.
//!
//! It contains the state in MessagePack, followed by a trailer: the format version, the checksum of everything before
//! it, and a marker. Version 1 has no trailer. Its readers ignore one, so members of both versions can exchange
//! snapshots during a rolling upgrade.

use std::fs;
use std::io::{Error, Result, Write};
use std::path::Path;

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::record;

const VERSION: u32 = 2;
/// Is not valid UTF-8, because a file of version 1 ends with a client's value.
const MARKER: &[u8] = b"\xffsnap\xff";

/// Replaces the file atomically and durably.
pub fn save(path: &Path, state: &impl Serialize) -> Result<()> {
    let mut data = rmp_serde::to_vec(state).map_err(Error::other)?;
    data.extend(VERSION.to_be_bytes());
    data.extend(crc32fast::hash(&data).to_be_bytes());
    data.extend(MARKER);
    record::replace_file(path, |file| file.write_all(&data)).map(drop)
}

/// Loads the file, and migrates it if it has version 1. If it is damaged, this fails and leaves it unchanged.
pub fn load<T: Serialize + DeserializeOwned>(path: &Path) -> Result<T> {
    let data = fs::read(path)?;
    let state = decode(&data).map_err(|cause| invalid(path, &cause))?;
    if !data.ends_with(MARKER) {
        save(path, &state)?;
    }
    Ok(state)
}

/// Fails unless the file is intact and has the current version.
pub fn verify(path: &Path) -> Result<()> {
    check_trailer(&fs::read(path)?).map_err(|cause| invalid(path, &cause))
}

/// Decodes a snapshot of either version.
pub fn decode<T: DeserializeOwned>(data: &[u8]) -> Result<T> {
    let mut rest = data;
    let state = rmp_serde::from_read(&mut rest);
    // In version 1, the file ends with the state.
    if data.ends_with(MARKER) || !rest.is_empty() {
        check_trailer(data)?;
    }
    state.map_err(damaged)
}

fn check_trailer(data: &[u8]) -> Result<()> {
    let missing = || damaged("the trailer is missing");
    let (checked, checksum) = data.strip_suffix(MARKER).and_then(<[u8]>::split_last_chunk).ok_or_else(missing)?;
    let version = u32::from_be_bytes(*checked.last_chunk().ok_or_else(missing)?);
    if version > VERSION {
        let cause = format!("it has format version {version}, but this build supports versions up to {VERSION}");
        return Err(Error::other(cause));
    }
    if u32::from_be_bytes(*checksum) != crc32fast::hash(checked) {
        return Err(damaged("the checksum is wrong"));
    }
    Ok(())
}

fn damaged(cause: impl std::fmt::Display) -> Error {
    Error::other(format!("it is damaged: {cause}"))
}

fn invalid(path: &Path, cause: &Error) -> Error {
    Error::other(format!("cannot load {}: {cause}", path.display()))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::path::PathBuf;

    use tempfile::{TempDir, tempdir};

    use super::*;

    type Keys = BTreeMap<String, String>;

    fn keys() -> Keys {
        Keys::from([("a".into(), "balance=1000".into()), ("b".into(), "snap".into())])
    }

    fn saved() -> (TempDir, PathBuf, Vec<u8>) {
        let directory = tempdir().unwrap();
        let path = directory.path().join("snapshot");
        save(&path, &keys()).unwrap();
        let data = fs::read(&path).unwrap();
        (directory, path, data)
    }

    #[test]
    fn rejects_each_changed_bit_and_names_file() {
        let (_directory, path, data) = saved();
        for bit in 0..8 * data.len() {
            let mut changed = data.clone();
            changed[bit / 8] ^= 1 << (bit % 8);
            fs::write(&path, &changed).unwrap();

            for error in [load::<Keys>(&path).unwrap_err(), verify(&path).unwrap_err()] {
                assert!(error.to_string().contains(path.to_str().unwrap()), "bit {bit}: {error}");
            }
            assert_eq!(fs::read(&path).unwrap(), changed);
        }
    }

    #[test]
    fn rejects_cut_unless_it_removes_exactly_the_trailer() {
        let (_directory, _, data) = saved();

        let accepted: Vec<_> = (0..data.len()).filter(|&size| decode::<Keys>(&data[..size]).is_ok()).collect();

        assert_eq!(accepted, [rmp_serde::to_vec(&keys()).unwrap().len()]);
    }

    #[test]
    fn migrates_version_1_after_crash_during_migration() {
        let (_directory, path, data) = saved();
        for written in 0..=data.len() {
            fs::write(&path, rmp_serde::to_vec(&keys()).unwrap()).unwrap();
            fs::write(path.with_extension("new"), &data[..written]).unwrap();

            assert_eq!(load::<Keys>(&path).unwrap(), keys());
            assert_eq!(fs::read(&path).unwrap(), data);
        }
    }

    #[test]
    fn stays_readable_for_version_1() {
        let (_directory, _, data) = saved();

        assert_eq!(rmp_serde::from_read::<_, Keys>(&data[..]).unwrap(), keys());
    }

    #[test]
    fn rejects_newer_version_by_name() {
        let data = [b"any other content", &3u32.to_be_bytes()[..], &[0; 4], MARKER].concat();

        let error = decode::<Keys>(&data).unwrap_err();

        assert_eq!(error.to_string(), "it has format version 3, but this build supports versions up to 2");
    }
}
