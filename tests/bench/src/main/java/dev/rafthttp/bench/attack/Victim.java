package dev.rafthttp.bench.attack;

import java.net.URI;

/**
 * The sidecar or relay that is attacked.
 *
 * @param peers where its peers reach it
 * @param node where its node reaches it
 */
public record Victim(URI peers, URI node) {}
