/** {@code rafthttp relay}: stands between the members of an etcd cluster. */
@NullMarked
package dev.rafthttp.relay;

import org.jspecify.annotations.NullMarked;
