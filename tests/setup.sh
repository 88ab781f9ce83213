# Sourced by test.sh --all: installs what the tests need and finds the reference implementations. Uses $work.
. tests/peers.sh
# A failed download would fail the whole run.
retry() { "$@" || { sleep 5; "$@"; }; }
apt_install() {
  missing=
  for package in "$@"; do dpkg -s "$package" >/dev/null 2>&1 || missing="$missing $package"; done
  [ -n "$missing" ] || return 0
  if ! command -v apt-get >/dev/null || [ "$(id -u)" != 0 ]; then echo "not installed (needs root and apt-get):$missing"; return 1; fi
  echo "installing$missing"
  apt-get update -qq >/dev/null 2>&1
  # shellcheck disable=SC2086
  DEBIAN_FRONTEND=noninteractive retry apt-get install -y -qq --no-install-recommends $missing >"$work/apt.log" 2>&1 || { tail -3 "$work/apt.log"; return 1; }
}
apt_install gcc libc6-dev zlib1g-dev
apt_install ansible-core openssh-server openssh-client iproute2 systemd
apt_install postgresql mariadb-server-core mariadb-client-core
apt_install shellcheck procps lintian json-schema-test-suite
apt_install mosquitto mosquitto-clients
apt_install chromium fonts-nanum
apt_install krb5-kdc krb5-admin-server krb5-user libsasl2-modules-gssapi-mit
# Installing the prometheus package would start a service, so it is only unpacked.
if ! command -v promtool >/dev/null && command -v apt-get >/dev/null; then
  if (cd "$work" && { apt-get download -qq prometheus || { apt-get update -qq; retry apt-get download -qq prometheus; }; } \
    && dpkg-deb -x prometheus_*.deb prometheus) >"$work/promtool.log" 2>&1
  then PATH=$PATH:$work/prometheus/usr/bin; else tail -3 "$work/promtool.log"; fi
fi
# What is not Debian's: deploy/container and deploy/kubernetes are tried with their own tools.
if ! { command -v docker-compose && command -v kube-apiserver && command -v kubectl && command -v etcd; } >/dev/null && command -v micromamba >/dev/null; then
  if retry micromamba create -y -q -p "$work/tools" -c conda-forge docker-compose kubernetes-client kubernetes-server etcd >"$work/tools.log" 2>&1; then PATH=$PATH:$work/tools/bin; else tail -3 "$work/tools.log"; fi
fi
# Servers and independent readers for the connector tests and samples/pipeline. HDFS runs on PySpark's jars.
if [ -z "${BARNABAS_DATA_TOOLS:-}" ] && command -v micromamba >/dev/null; then
  if retry micromamba create -y -q --no-pyc -p "$work/data-tools/servers" -c conda-forge mongodb minio-server >"$work/data-tools.log" 2>&1 \
    && retry micromamba create -y -q --no-pyc -p "$work/data-tools/python" -c conda-forge python=3.13 pyspark=4.1.2 pyarrow pymongo fastavro ruff mypy \
      psycopg2 python-confluent-kafka requests pandas matplotlib-base nbconvert-core ipykernel \
      httpx authlib cachetools attrs jsonschema orjson protobuf googleapis-common-protos >>"$work/data-tools.log" 2>&1
  then export BARNABAS_DATA_TOOLS=$work/data-tools; else tail -3 "$work/data-tools.log"; fi
fi
if [ -n "${BARNABAS_PEERS:-}${KAFKA_HOME:-}" ]; then
  for package in openjdk-17-jdk-headless kcat python3-kafka python3-venv; do
    case $package in openjdk*) command -v javac >/dev/null && continue ;; esac
    apt_install $package
  done
  command -v npm >/dev/null || apt_install nodejs npm
fi
if link_peers "$work/peers"; then
  if [ -d "$BARNABAS_PEERS/wheels" ]; then
    for python in python3.11 /usr/bin/python3 python3; do command -v $python >/dev/null && $python -c 'import sys; sys.exit(sys.version_info[:2] != (3, 11))' && break; python=; done
    if [ -n "$python" ] && $python -m venv "$work/venv" >/dev/null 2>&1 && "$work/venv/bin/pip" install -q --no-index --find-links "$BARNABAS_PEERS/wheels" confluent-kafka kafka-python aiokafka >"$work/pip.log" 2>&1; then
      export BARNABAS_TEST_PYTHON=$work/venv/bin/python
    fi
  fi
  if command -v npm >/dev/null; then (cd samples/sensors/clients && retry npm install --silent --no-audit --no-fund >"$work/npm.log" 2>&1) || tail -3 "$work/npm.log"; fi
  if [ -d "$BARNABAS_PEERS/nuget" ]; then
    LIBRDKAFKA_SOURCE=$(readlink -f "$BARNABAS_PEERS/nuget") dotnet build samples/sensors/clients/confluent-dotnet -c Release -v q -nologo >"$work/confluent.log" 2>&1 || tail -3 "$work/confluent.log"
  fi
  data=$(readlink -f "${BARNABAS_SENSORS:-../shared/data/sensors}" 2>/dev/null); [ ! -d "$data" ] || export BARNABAS_SENSORS=$data
fi
