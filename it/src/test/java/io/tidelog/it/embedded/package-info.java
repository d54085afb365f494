/** The packaged tidelog-embedded in JVMs of their own, beside each release of kafka-clients. */
package io.tidelog.it.embedded;
