# Sourced by test.sh --all and --release: installs what the tests need and finds the reference implementations. Uses $work.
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
apt_install procps lintian json-schema-test-suite
apt_install mosquitto mosquitto-clients
apt_install chromium-headless-shell fonts-nanum
apt_install krb5-kdc krb5-admin-server krb5-user libsasl2-modules-gssapi-mit
# cached NAME COMMAND...: runs the command, which fills the directory $cached, unless an earlier run has done so with the same arguments.
cached() {
  cached=$cache/$1-$(echo "$*" | cksum | cut -d' ' -f1)
  [ ! -e "$cached.complete" ] || return 0
  rm -rf "$cache/$1"-*
  "${@:2}" >"$work/$1.log" 2>&1 && touch "$cached.complete" || { tail -3 "$work/$1.log"; return 1; }
}
cache=${XDG_CACHE_HOME:-$HOME/.cache}/barnabas-tests
mkdir -p "$cache"
conda() { retry micromamba create -y -q --no-pyc -p "$cached" -c conda-forge "$@"; }
# Installing the prometheus package would start a service, so it is only unpacked.
unpack_deb() { (cd "$work" && { apt-get download -qq "$1" || { apt-get update -qq; retry apt-get download -qq "$1"; }; } && dpkg-deb -x "$1"_*.deb "$cached"); }
if ! command -v promtool >/dev/null && command -v apt-get >/dev/null && cached prometheus unpack_deb prometheus; then PATH=$PATH:$cached/usr/bin; fi
# The Debian release fixes the versions of its packages. These are pinned, so that a new release of a server cannot change a result.
if command -v micromamba >/dev/null; then
  # What is not Debian's: deploy/container and deploy/kubernetes are tried with their own tools.
  if ! { command -v docker-compose && command -v kube-apiserver && command -v kubectl && command -v etcd && command -v helm; } >/dev/null; then
    if cached tools conda docker-compose=5.5.1 kubernetes-client=1.34.3 kubernetes-server=1.34.3 kubernetes-helm=4.2.0 etcd=3.4.16
    then PATH=$PATH:$cached/bin; fi
  fi
  # Servers and independent readers for the connector tests and samples/pipeline, and the linters. HDFS runs on PySpark's jars.
  if [ -z "${BARNABAS_DATA_TOOLS:-}" ] && mkdir "$work/data-tools" \
    && cached servers conda mongodb=8.3.7 minio-server=2025.01.20.14.49.07 && ln -s "$cached" "$work/data-tools/servers" \
    && cached mysql conda mysql-server=8.4.2 mysql-client=8.4.2 && ln -s "$cached" "$work/data-tools/mysql" \
    && cached python conda python=3.13 pyspark=4.1.2 pyarrow=24.0.0 pymongo=4.17.0 fastavro=1.12.1 ruff=0.16.9 mypy=1.20.0 shellcheck=0.9.0 \
      psycopg2=2.9.11 python-confluent-kafka=2.14.0 requests=2.34.2 pandas=3.0.6 matplotlib-base=3.11.2 nbconvert-core=7.17.2 ipykernel=7.4.0 \
      httpx=0.28.1 authlib=1.6.9 cachetools=7.2.1 attrs=26.1.0 jsonschema=4.26.0 orjson=3.12.0 protobuf=6.33.5 googleapis-common-protos=1.75.5 \
      && ln -s "$cached" "$work/data-tools/python"
  then export BARNABAS_DATA_TOOLS=$work/data-tools; fi
  # Only long scenarios and benchmarks use OpenSearch. They need a release run or a named project.
  # shellcheck disable=SC2154
  if [ -n "${release:-}${patterns[*]:-}" ] && [ -d "$work/data-tools" ] && cached opensearch conda opensearch=3.5.0; then ln -s "$cached" "$work/data-tools/opensearch"; fi
fi
if [ -n "${BARNABAS_PEERS:-}${KAFKA_HOME:-}" ]; then
  for package in openjdk-17-jdk-headless kcat python3-kafka python3-venv; do
    case $package in openjdk*) command -v javac >/dev/null && continue ;; esac
    apt_install $package
  done
  # Debian's Node.js is too old for samples/sensors/clients.
  if ! node -e 'process.exit(parseInt(process.versions.node) < 26 ? 1 : 0)' 2>/dev/null && cached node conda nodejs=26.10.0; then PATH=$cached/bin:$PATH; fi
fi
if link_peers "$work/peers"; then
  if [ -d "$BARNABAS_PEERS/wheels" ]; then
    for python in python3.11 /usr/bin/python3 python3; do command -v $python >/dev/null && $python -c 'import sys; sys.exit(sys.version_info[:2] != (3, 11))' && break; python=; done
    wheels=$(readlink -f "$BARNABAS_PEERS/wheels")
    # The wheels' names are an argument only so that new wheels replace the cached environment.
    venv() { $python -m venv "$cached" && "$cached/bin/pip" install -q --no-index --find-links "$wheels" confluent-kafka kafka-python aiokafka; }
    if [ -n "$python" ] && cached venv venv "$(ls "$wheels")"; then export BARNABAS_TEST_PYTHON=$cached/bin/python; fi
  fi
  if command -v npm >/dev/null; then (cd samples/sensors/clients && retry npm install --silent --no-audit --no-fund >"$work/npm.log" 2>&1) || tail -3 "$work/npm.log"; fi
  if [ -d "$BARNABAS_PEERS/nuget" ]; then
    LIBRDKAFKA_SOURCE=$(readlink -f "$BARNABAS_PEERS/nuget") dotnet build samples/sensors/clients/confluent-dotnet -c Release -v q -nologo >"$work/confluent.log" 2>&1 || tail -3 "$work/confluent.log"
  fi
  data=$(readlink -f "${BARNABAS_SENSORS:-../shared/data/sensors}" 2>/dev/null); [ ! -d "$data" ] || export BARNABAS_SENSORS=$data
fi
