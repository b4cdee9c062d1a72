/** Validates the Kubernetes manifests against the API types and the CLI options, without a cluster. */
@NullMarked
package dev.rafthttp.chaos.kubernetes;

import org.jspecify.annotations.NullMarked;
