package io.tidelog.controller;

import io.tidelog.metadata.Ids;
import io.tidelog.metadata.MetadataRecords;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.metadata.RemoveAccessControlEntryRecord;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.apache.kafka.metadata.authorizer.StandardAclWithId;
import org.apache.kafka.server.authorizer.AclCreateResult;
import org.apache.kafka.server.authorizer.AclDeleteResult;
import org.apache.kafka.server.authorizer.AclDeleteResult.AclBindingDeleteResult;
import org.apache.kafka.server.authorizer.internals.CidrUtils;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/** Decides the records that create and delete ACLs. */
public final class AclChanges {
  static final int MAX_ACLS = 100_000;

  /** Kafka's limit for the records of one operation. */
  static final int MAX_ACLS_PER_REQUEST = 10_000;

  /** Keeps a request's records within one batch that Kafka can read. */
  static final int MAX_CHARS_PER_REQUEST = 2_000_000;

  /** Each filter is compared with each ACL on the controller's thread. */
  private static final long MAX_COMPARISONS = 50_000_000;

  /** What an ACL in a response counts besides its text. */
  private static final int LISTING_CHARS = 20;

  private AclChanges() {}

  /** An ACL that exists already succeeds without a record. */
  static ControllerResult<List<AclCreateResult>> create(
      MetadataImage image, List<AclBinding> acls, RandomGenerator random) {
    Set<StandardAcl> existing = new HashSet<>(image.acls().acls().values());
    List<ApiMessageAndVersion> records = new ArrayList<>();
    List<AclCreateResult> results = new ArrayList<>();

    for (AclBinding binding : acls) {
      try {
        validate(image, binding);
      } catch (ApiException invalid) {
        results.add(new AclCreateResult(invalid));
        continue;
      }
      StandardAcl acl = StandardAcl.fromAclBinding(binding);
      if (existing.add(acl)) {
        records.add(
            MetadataRecords.version0(
                new StandardAclWithId(unusedId(image, random), acl).toRecord()));
      }
      results.add(AclCreateResult.SUCCESS);
    }
    return new ControllerResult<>(records, results);
  }

  /** Throws if the ACLs that the image lacks are too many, for one request or in total. */
  public static void checkLimits(MetadataImage image, List<AclBinding> acls) {
    Set<StandardAcl> added =
        acls.stream()
            .map(StandardAcl::fromAclBinding)
            .collect(Collectors.toCollection(HashSet::new));
    image.acls().acls().values().forEach(added::remove);
    long chars = added.stream().mapToLong(AclChanges::charsOf).sum();
    int total = image.acls().acls().size() + added.size();
    if (added.size() > MAX_ACLS_PER_REQUEST || chars > MAX_CHARS_PER_REQUEST) {
      throw new PolicyViolationException(
          "One request can create at most %d ACLs with %d characters of text. Split the request."
              .formatted(MAX_ACLS_PER_REQUEST, MAX_CHARS_PER_REQUEST));
    }
    if (!added.isEmpty() && total > MAX_ACLS) {
      throw new PolicyViolationException(
          "The broker would have %d ACLs, but the limit is %d. Use prefixed patterns, or delete ACLs."
              .formatted(total, MAX_ACLS));
    }
  }

  private static Uuid unusedId(MetadataImage image, RandomGenerator random) {
    Uuid id;
    do {
      id = Ids.next(random);
    } while (image.acls().acls().containsKey(id));
    return id;
  }

  /** The constructors of a binding reject ANY and MATCH. */
  private static void validate(MetadataImage image, AclBinding acl) {
    if (acl.isUnknown()) {
      throw new InvalidRequestException(
          "The ACL has an unknown resource type, pattern type, operation or permission type.");
    }
    if (acl.pattern().name().isEmpty()) {
      throw new InvalidRequestException("The ACL's resource name is empty.");
    }
    if (!acl.entry().principal().contains(":")) {
      throw new InvalidRequestException(
          "The ACL's principal has no type. Write it like User:alice.");
    }
    String host = acl.entry().host();
    if (host.isEmpty()) {
      throw new InvalidRequestException("The ACL's host is empty. Use * for all hosts.");
    }
    if (host.contains("/")) {
      validateSubnet(image, host);
    }
  }

  private static void validateSubnet(MetadataImage image, String host) {
    if (!image.features().metadataVersionOrThrow().isCidrAclSupported()) {
      throw new UnsupportedVersionException(
          "A subnet as the host of an ACL requires metadata.version 4.4-IV1 or later.");
    }
    try {
      CidrUtils.validate(host);
    } catch (IllegalArgumentException e) {
      throw new InvalidRequestException("The ACL's host is not a valid subnet: " + e.getMessage());
    }
  }

  /** Throws if the filters would take too long, delete too many ACLs, or list them too often. */
  public static void checkFilters(MetadataImage image, List<AclBindingFilter> filters) {
    Collection<StandardAcl> acls = image.acls().acls().values();
    if (filters.size() > MAX_ACLS_PER_REQUEST
        || (long) filters.size() * acls.size() > MAX_COMPARISONS) {
      throw new InvalidRequestException(
          "The request has too many filters for this number of ACLs. Split it.");
    }
    int deleted = 0;
    long repeatedChars = 0;
    for (StandardAcl acl : acls) {
      AclBinding binding = acl.toBinding();
      long matches = filters.stream().filter(filter -> filter.matches(binding)).count();
      if (matches > 0) {
        deleted++;
        repeatedChars += (matches - 1) * (charsOf(acl) + LISTING_CHARS);
      }
      if (deleted > MAX_ACLS_PER_REQUEST || repeatedChars > MAX_CHARS_PER_REQUEST) {
        throw new InvalidRequestException(
            "One request can delete at most %d ACLs, and its filters may overlap only a little. Use fewer or narrower filters."
                .formatted(MAX_ACLS_PER_REQUEST));
      }
    }
  }

  private static long charsOf(StandardAcl acl) {
    return (long) acl.resourceName().length() + acl.principal().length() + acl.host().length();
  }

  /** An ACL that matches several filters is in the result of each. */
  static ControllerResult<List<AclDeleteResult>> delete(
      MetadataImage image, List<AclBindingFilter> filters) {
    Map<Uuid, AclBinding> existing = new HashMap<>();
    image.acls().acls().forEach((id, acl) -> existing.put(id, acl.toBinding()));
    Set<Uuid> deleted = new LinkedHashSet<>();
    List<AclDeleteResult> results = new ArrayList<>();
    for (AclBindingFilter filter : filters) {
      if (filter.isUnknown()) {
        results.add(
            new AclDeleteResult(
                new InvalidRequestException(
                    "The filter has an unknown resource type, pattern type, operation or permission type.")));
        continue;
      }
      List<AclBindingDeleteResult> matches = new ArrayList<>();
      existing.forEach((id, acl) -> {
        if (filter.matches(acl)) {
          deleted.add(id);
          matches.add(new AclBindingDeleteResult(acl));
        }
      });
      results.add(new AclDeleteResult(matches));
    }
    return new ControllerResult<>(
        deleted.stream()
            .map(id -> MetadataRecords.version0(new RemoveAccessControlEntryRecord().setId(id)))
            .toList(),
        results);
  }
}
