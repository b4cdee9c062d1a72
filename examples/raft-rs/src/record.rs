//! The records of a log file: a length, a checksum and the data. Shared with examples/openraft.

pub fn encode(data: &[u8]) -> Vec<u8> {
    [&(data.len() as u32).to_be_bytes(), &crc32fast::hash(data).to_be_bytes(), data].concat()
}

/// Returns the data of the first record and the remaining input, or `None` if the record is incomplete.
pub fn decode(input: &[u8]) -> Option<(&[u8], &[u8])> {
    let (length, rest) = input.split_first_chunk()?;
    let (checksum, rest) = rest.split_first_chunk()?;
    let (data, rest) = rest.split_at_checked(u32::from_be_bytes(*length) as usize)?;
    (crc32fast::hash(data) == u32::from_be_bytes(*checksum)).then_some((data, rest))
}
