package io.tidelog.tiered.store;

/** An entry of a listing. The time is by the store's clock. */
public record StoredObject(String key, long sizeBytes, long modifiedMs) {}
