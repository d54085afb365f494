#!/usr/bin/env bash
# The commands format, info and random-uuid of Kafka's script of this name.
exec "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/tidelog" kafka-storage "$@"
