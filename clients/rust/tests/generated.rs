//! Keeps the checked-in `src/proto.rs` in step with `session.proto`. Requires protoc.

use std::path::Path;
use std::{env, fs};

#[test]
fn generated_code_matches_session_proto() {
    let out = Path::new(env!("CARGO_TARGET_TMPDIR"));
    prost_build::Config::new()
        .out_dir(out)
        .bytes(["."])
        .disable_comments(["."])
        .compile_protos(&["session.proto"], &["../protocol/src/main/proto"])
        .unwrap();
    let generated = fs::read_to_string(out.join("rafthttp.session.v1.rs")).unwrap();
    if env::var_os("UPDATE_PROTO").is_some() {
        fs::write("src/proto.rs", &generated).unwrap();
    }
    let checked_in = fs::read_to_string("src/proto.rs").unwrap();
    assert!(checked_in == generated, "src/proto.rs is out of date; run UPDATE_PROTO=1 cargo test --test generated");
}
