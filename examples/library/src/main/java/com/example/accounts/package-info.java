/**
 * Job: an example of Tidelog's library API that keeps events and a table of their results.
 *
 * <p>Start reading at: {@link com.example.accounts.Accounts}.
 *
 * <p>Uses: Tidelog's package library.
 *
 * <p>Threads: one thread at a time uses an object. Several objects may share a directory.
 */
package com.example.accounts;
