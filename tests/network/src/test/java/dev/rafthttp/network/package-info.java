/** Members behind real proxies, and across a WAN at packet level. */
@NullMarked
package dev.rafthttp.network;

import org.jspecify.annotations.NullMarked;
