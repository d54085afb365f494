package io.tidelog.security.auth;

import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/** Finds the certificates whose expiry would make clients reject a listener. */
final class CertificatesInUse {
  private CertificatesInUse() {}

  /**
   * The chains of a key store, and the trusted authorities that issued them. Other authorities are
   * left out, because a general trust store always has some that expire soon.
   *
   * @param keys null if a plugin brings the keys
   * @param trusted null without a trust store
   */
  static List<X509Certificate> of(KeyStore keys, KeyStore trusted) {
    List<X509Certificate> all = new ArrayList<>();
    List<X509Certificate> authorities = in(trusted, false);
    for (X509Certificate presented : in(keys, true)) {
      all.add(presented);
      authorities.stream()
          .filter(one -> one.getSubjectX500Principal().equals(presented.getIssuerX500Principal()))
          .max(Comparator.comparing(X509Certificate::getNotAfter))
          .ifPresent(all::add);
    }
    return all.stream().distinct().toList();
  }

  private static List<X509Certificate> in(KeyStore store, boolean ofKeys) {
    List<Certificate> found = new ArrayList<>();
    try {
      for (String alias : store == null ? List.<String>of() : Collections.list(store.aliases())) {
        Certificate[] chain = store.getCertificateChain(alias);
        if (!ofKeys) {
          found.add(store.getCertificate(alias));
        } else if (chain != null) {
          found.addAll(List.of(chain));
        }
      }
    } catch (KeyStoreException e) {
      throw new IllegalStateException("A store that is in use was not loaded", e);
    }
    return found.stream()
        .filter(X509Certificate.class::isInstance)
        .map(X509Certificate.class::cast)
        .toList();
  }
}
