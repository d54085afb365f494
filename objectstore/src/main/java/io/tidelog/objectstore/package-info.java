/**
 * Job: objects by key, in an S3 bucket or a directory. It knows nothing of segments.
 *
 * <p>Start reading at: {@link io.tidelog.objectstore.ObjectStore}, then {@link
 * io.tidelog.objectstore.StoreSettings}.
 *
 * <p>Uses: disk.
 *
 * <p>Threads: every call blocks its caller. A timer finds stalled uploads, and a temporary thread
 * aborts each. The AWS SDK has timer threads of its own.
 */
package io.tidelog.objectstore;
