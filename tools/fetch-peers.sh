#!/usr/bin/env bash
# usage: tools/fetch-peers.sh DIRECTORY [kafka|kafka-suites|nuget|wheels|sensors]...
# Downloads third-party test dependencies into a directory for BARNABAS_PEERS. The default is all of them. See tools/README.md.
set -euo pipefail
usage() { sed -n '2,3s/^# //p' "$0" >&2; exit 2; }
[[ ${1:--} != -* ]] || usage
peers=$1 version=4.3.1
shift
[ $# -gt 0 ] || set -- kafka kafka-suites nuget wheels sensors

download() { # URL [FILE]
  echo "Downloading $1"
  curl --fail --silent --show-error --location --retry 3 --output "$partial/${2:-${1##*/}}" "$1"
}
maven() { # GROUP ARTIFACT VERSION [CLASSIFIER]
  download "https://repo.maven.apache.org/maven2/${1//.//}/$2/$3/$2-$3${4:+-$4}.jar"
}

for part in "$@"; do
  case $part in
    kafka-suites) target=$peers/$part/libs ;;
    kafka | nuget | wheels | sensors) target=$peers/$part ;;
    *) usage ;;
  esac
  [ ! -e "$target" ] || { echo "$target already exists."; continue; }
  partial=$target.partial
  mkdir -p "$partial"
  case $part in
    kafka)
      download "https://archive.apache.org/dist/kafka/$version/kafka_2.13-$version.tgz" kafka.tgz
      tar -xzf "$partial/kafka.tgz" --strip-components=1 -C "$partial"
      rm "$partial/kafka.tgz" ;;
    kafka-suites)
      for name in kafka_2.13 kafka-{clients,clients-integration-tests,group-coordinator,metadata,server,server-common,storage,storage-api,tools}; do
        maven org.apache.kafka "$name" "$version" test
      done
      for name in kafka-test-common-{internal-api,runtime,util}; do maven org.apache.kafka "$name" "$version"; done
      maven org.junit.platform junit-platform-console-standalone 1.13.1
      maven org.mockito mockito-core 5.20.0
      maven net.bytebuddy byte-buddy 1.17.7
      maven net.bytebuddy byte-buddy-agent 1.17.7
      maven org.objenesis objenesis 3.3 ;;
    nuget) download https://api.nuget.org/v3-flatcontainer/librdkafka.redist/2.16.0/librdkafka.redist.2.16.0.nupkg ;;
    wheels)
      python3 -m pip download --quiet --dest "$partial" --python-version 3.11 --only-binary :all: \
        confluent-kafka==2.16.1 kafka-python==3.0.12 aiokafka==0.14.0 ;;
    sensors)
      nab=https://raw.githubusercontent.com/numenta/NAB/master
      for name in ambient_temperature machine_temperature; do download "$nab/data/realKnownCause/${name}_system_failure.csv" "$name.csv"; done
      download "$nab/labels/combined_windows.json" failure_windows.json ;;
  esac
  mv "$partial" "$target"
done
