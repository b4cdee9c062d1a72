/** The contract of {@code RaftTransport} and {@code RaftCallback}, which the library and the sidecar's client share. */
package dev.rafthttp.system.contract;
