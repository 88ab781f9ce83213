#!/usr/bin/env bash
# Runs the pipeline on one Linux machine. See README.md.
set -euo pipefail

usage() {
  cat <<'USAGE'
usage: pipeline.sh start [OPTION VALUE]... | producers start|stop | install | status | env | stop

  start    Installs what is missing, then starts every service that is not running: three brokers, the FMS simulator,
           PostgreSQL, MongoDB, a Spark master, two Spark workers and the streaming job. All listen on loopback only.
  producers start|stop
           Runs fms_producer.py and producer.py in the background, or stops them. Each first publishes ten minutes of history.
  install  Only installs. Java and PostgreSQL come from apt-get (from conda-forge if you are not root), MongoDB from
           conda-forge, and the Python packages from conda-forge, or from pip in a virtual environment without conda.
  status   Lists the services. Exits with code 1 if one is not running. The producers are listed only if they run.
  env      Prints the addresses for your shell: eval "$(./pipeline.sh env)"
  stop     Stops the services that this script started, and keeps their data.

options of start (defaults). A change restarts the job, and is remembered if the job starts.
  --output     directory or hdfs://HOST:PORT/PATH for Parquet files and checkpoints (PIPELINE_DIR/output)
  --hdfs       the same, for an hdfs:// address only
  --window     window length ('1 minute'). A change needs a new --output.
  --watermark  delay after which windows close, or '' for none (''). Adding or removing it needs a new --output.
  --trigger    micro-batch interval ('5 seconds')

environment (defaults). start remembers the ports.
  PIPELINE_DIR   data, logs and installed tools (~/.local/state/barnabas-pipeline; /var/lib/barnabas-pipeline for root)
  PIPELINE_HDFS  the output of the first start, unless it has --output or --hdfs
  PIPELINE_BROKER_PORT (9092 to 9094)   PIPELINE_CONSOLE_PORT (8080)   PIPELINE_SIMULATOR_PORT (8000)
  PIPELINE_POSTGRES_PORT (15432)        PIPELINE_MONGODB_PORT (27117)
  PIPELINE_SPARK_PORT (7077)            PIPELINE_SPARK_UI_PORT (8090; the workers and the job use the next three)
  The controllers listen 10000 above the brokers (19092 to 19094).
USAGE
}

fail() { echo "pipeline.sh: $*" >&2; exit 1; }
has() { command -v "$1" > /dev/null; }
is_root() { [ "$(id -u)" = 0 ]; }

here=$(dirname "$(readlink -f "$0")")
# PostgreSQL does not run as root, and its user cannot enter root's home directory.
if is_root; then dir=/var/lib/barnabas-pipeline; else dir=${XDG_STATE_HOME:-$HOME/.local/state}/barnabas-pipeline; fi
dir=$(readlink -m "${PIPELINE_DIR:-$dir}")
host=127.0.0.1

saved() { if [ -e "$dir/settings/$1" ]; then cat "$dir/settings/$1"; else echo "$2"; fi; } # saved NAME DEFAULT
save() { echo "$2" > "$dir/settings/$1"; }
port_of() { # port_of NAME DEFAULT: the port from the environment, else from the last start, else the default
  local variable=PIPELINE_$1_PORT port
  port=${!variable:-$(saved "$variable" "$2")}
  if ! [[ $port =~ ^[1-9][0-9]{0,4}$ ]] || [ "$port" -gt 65535 ]; then fail "invalid $variable: $port"; fi
  echo "$port"
}
broker_port=$(port_of BROKER 9092)
console_port=$(port_of CONSOLE 8080)
simulator_port=$(port_of SIMULATOR 8000)
postgres_port=$(port_of POSTGRES 15432)
mongodb_port=$(port_of MONGODB 27117)
spark_port=$(port_of SPARK 7077)
# Spark's master UI defaults to 8080, which the Barnabas console uses.
spark_ui_port=$(port_of SPARK_UI 8090)
declare -A job=(
  [output]=$(saved output "${PIPELINE_HDFS:-$dir/output}")
  [window]=$(saved window '1 minute') [watermark]=$(saved watermark '') [trigger]=$(saved trigger '5 seconds')
)
servers=$host:$broker_port,$host:$((broker_port + 1)),$host:$((broker_port + 2))
master=spark://$host:$spark_port
spark_properties=$dir/credentials/spark.conf
export PGPASSFILE=$dir/credentials/pgpass
postgres_url=postgresql://postgres@$host:$postgres_port/postgres
# In the order in which they stop. broker-N is a node that was restarted on its own.
producers=(fms_producer producer)
services=("${producers[@]}" driver worker-1 worker-2 master simulator mongodb postgres broker-1 broker-2 broker-3 brokers)

# Sets tools to the directories that precede the caller's PATH.
caller_path=$PATH
find_tools() {
  local debian_postgres
  debian_postgres=$(printf '%s\n' /usr/lib/postgresql/*/bin | sort -V | tail -n 1)
  tools=$dir/python/bin:$dir/servers/bin
  [ ! -x "$here/../../bin/barnabas" ] || tools+=:$(readlink -f "$here/../../bin")
  [ ! -x "$debian_postgres/initdb" ] || tools+=:$debian_postgres
  PATH=$tools:$caller_path
  [ ! -x "$dir/servers/lib/jvm/bin/java" ] || export JAVA_HOME=$dir/servers/lib/jvm
}
mongodb_uri() { if has mongod; then echo "mongodb://$host:$mongodb_port/sensors"; fi; }

# ---- Installation

has_java() { [[ $("${JAVA_HOME:+$JAVA_HOME/bin/}java" -version 2>&1) =~ version\ \"(17|21)[.\"] ]]; }
has_python_packages() {
  has python3 && python3 - <<'PYTHON'
import importlib.metadata, importlib.util, sys
modules = "pyspark confluent_kafka requests psycopg2 pymongo pyarrow pandas matplotlib nbconvert ipykernel".split()
sys.exit(sys.version_info < (3, 11) or not all(map(importlib.util.find_spec, modules)) or not importlib.metadata.version("pyspark").startswith("4."))
PYTHON
}
announce() { echo "Installing: $*"; "$@" || fail "failed to run: $*"; }
apt_install() {
  local sudo=()
  is_root || sudo=(sudo)
  if ! has apt-get || ! { is_root || has sudo; }; then fail "install $* with your package manager, or install micromamba, and run this script again"; fi
  announce "${sudo[@]}" apt-get update -qq
  announce "${sudo[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$@"
}
conda_install() { # conda_install PREFIX PACKAGE...
  local verb=create
  [ ! -d "$1/conda-meta" ] || verb=install
  announce "$conda" "$verb" -y -q --override-channels -c conda-forge -p "$@"
}

install() {
  local conda debian=() forge=()
  conda=$(type -P micromamba mamba conda | head -n 1) || true
  has_java || { debian+=(openjdk-17-jre-headless); forge+=(openjdk=17); }
  has initdb || { debian+=(postgresql); forge+=(postgresql); }
  if [ ${#debian[@]} -gt 0 ] && { [ -z "$conda" ] || { is_root && has apt-get; }; }; then
    # Debian 13 has Java 21 only.
    if ! has_java && has apt-cache && apt-cache show openjdk-21-jre-headless &> /dev/null; then debian[0]=openjdk-21-jre-headless; fi
    apt_install "${debian[@]}"
    forge=()
  fi
  if [ -n "$conda" ]; then
    has mongod || forge+=(mongodb)
    [ ${#forge[@]} = 0 ] || conda_install "$dir/servers" "${forge[@]}"
  fi
  has pgrep || apt_install procps
  if has_python_packages; then
    echo "Using $(type -P python3), which has the required packages."
  elif [ -n "$conda" ]; then
    conda_install "$dir/python" python=3.13 "$(sed -n 's/^pyspark==/pyspark=/p' "$here/requirements.txt")" python-confluent-kafka requests psycopg2 pymongo \
      pyarrow pandas matplotlib-base jupyterlab
  else
    python3 -c 'import ensurepip' 2> /dev/null || apt_install python3-venv
    python3 -c 'import sys; sys.exit(sys.version_info < (3, 11))' || fail "Python 3.11 or later is required: install it or micromamba"
    [ -x "$dir/python/bin/pip" ] || announce python3 -m venv "$dir/python"
    announce "$dir/python/bin/pip" install -q -r "$here/requirements.txt"
  fi
  find_tools
  has_java || fail "Spark needs Java 17 or 21: set JAVA_HOME to one of them"
  has mongod || echo "Running without MongoDB: Debian does not package it. To add it, install micromamba or put mongod on the PATH."
}

# ---- Processes

# Prints the boot ID and the start time of a live process. Together with the PID they identify it, even after the PID is reused.
identity() {
  local stat fields
  { stat=$(< "/proc/$1/stat"); } 2> /dev/null || return 1
  read -ra fields <<< "${stat##*) }"
  [ "${fields[0]}" != Z ] && echo "$(< /proc/sys/kernel/random/boot_id) ${fields[19]}"
}
is_running() { [ -s "$dir/run/$1.identity" ] && [ "$(identity "$(< "$dir/run/$1.pid")")" = "$(< "$dir/run/$1.identity")" ]; }
is_listening() { (: < "/dev/tcp/$host/$1") 2> /dev/null; }
is_broker_running() { { is_running brokers || is_running "broker-$1"; } && is_listening $((broker_port + $1 - 1)); }
has_logged() { grep -qs "$2" "$dir/logs/$1.log"; }

launch() { # launch SERVICE "PORT..." COMMAND...: starts the service in its own session, unless it is running
  local name=$1 ports=$2 log=$dir/logs/$1.log port
  shift 2
  ! is_running "$name" || return 0
  for port in $ports; do
    ! is_listening "$port" || fail "cannot start $name: port $port is in use. Stop that program or choose another port (see --help)."
  done
  echo "Starting $name"
  [ ! -e "$log" ] || mv "$log" "$log.1"
  setsid "$@" > "$log" 2>&1 < /dev/null 9>&- &
  echo $! > "$dir/run/$name.pid"
  identity $! > "$dir/run/$name.identity" || true
}

await() { # await SERVICE CONDITION...
  local name=$1 deadline=$((SECONDS + 300))
  shift
  until "$@" && is_running "$name"; do
    if ! is_running "$name" || [ $SECONDS -gt $deadline ]; then
      tail -n 15 "$dir/logs/$name.log" >&2
      fail "$name did not start; see $dir/logs/$name.log. Other services keep running until: $0 stop"
    fi
    sleep 0.3
  done
}

stop_service() {
  local pid signal=TERM deadline=$((SECONDS + 60))
  is_running "$1" || return 0
  echo "Stopping $1"
  pid=$(< "$dir/run/$1.pid")
  # SIGTERM would make PostgreSQL wait for its clients.
  [ "$1" != postgres ] || signal=INT
  kill -"$signal" "$pid" 2> /dev/null || true
  while is_running "$1" && [ $SECONDS -lt $deadline ]; do sleep 0.2; done
  # Children that outlive the service are in its process group.
  kill -KILL -- "-$pid" 2> /dev/null || true
}

# ---- Services

start_brokers() {
  local node
  if ! is_running brokers; then
    for node in 1 2 3; do stop_service "broker-$node"; done
    launch brokers "$broker_port $((broker_port + 1)) $((broker_port + 2)) $console_port" \
      barnabas start --nodes 3 --host $host --port "$broker_port" --data "$dir/cluster" --console-listener "http://$host:$console_port"
  fi
  await brokers has_logged brokers '^Console: '
  for node in 1 2 3; do
    is_listening $((broker_port + node - 1)) && continue
    LOG_DIR=$dir/cluster/s$node/logs launch "broker-$node" "" barnabas kafka-server-start "$dir/cluster/s$node/server.properties"
    await "broker-$node" is_listening $((broker_port + node - 1))
  done
}

create_topics() {
  local existing topic
  existing=$(barnabas kafka-topics --bootstrap-server "$servers" --list)
  for topic in sensor-data sensor-stream sensor-filtered sensor-dead-letters; do
    grep -qxF "$topic" <<< "$existing" || barnabas kafka-topics --bootstrap-server "$servers" --create --topic "$topic" --partitions 2
  done
}

# Spark and PostgreSQL run the code of their clients, so other users of this machine must not be able to log in.
write_credentials() (
  umask 077
  mkdir -p "$dir/credentials"
  cd "$dir/credentials"
  [ -s password ] || python3 -c 'import secrets; print(secrets.token_hex(24))' > password
  echo "$host:$postgres_port:*:postgres:$(< password)" > pgpass
  defaults=${SPARK_CONF_DIR:-$SPARK_HOME/conf}/spark-defaults.conf
  { [ ! -e "$defaults" ] || cat "$defaults"; printf '\nspark.authenticate true\nspark.authenticate.secret %s\n' "$(< password)"; } > spark.conf
)

start_postgres() {
  local user=nobody as_user=()
  mkdir -p "$dir/postgres"
  if is_root; then
    ! id postgres &> /dev/null || user=postgres
    as_user=(setpriv --reuid "$user" --regid "$(id -g "$user")" --clear-groups)
    chown "$user" "$dir/postgres"
    "${as_user[@]}" test -w "$dir/postgres" || fail "PostgreSQL runs as $user, which cannot access $dir. Set PIPELINE_DIR to a directory that it can."
  fi
  if [ ! -e "$dir/postgres/PG_VERSION" ]; then
    "${as_user[@]}" initdb -U postgres -A reject -E UTF8 --no-locale "$dir/postgres" > "$dir/logs/initdb.log" 2>&1 || fail "$(< "$dir/logs/initdb.log")"
  fi
  if ! is_running postgres; then
    echo "host all postgres $host/32 scram-sha-256" > "$dir/postgres/pg_hba.conf"
    "${as_user[@]}" postgres --single -D "$dir/postgres" -c log_min_error_statement=panic postgres > "$dir/logs/initdb.log" 2>&1 \
      <<< "ALTER ROLE postgres PASSWORD '$(< "$dir/credentials/password")'" || fail "$(< "$dir/logs/initdb.log")"
  fi
  launch postgres "$postgres_port" "${as_user[@]}" postgres -D "$dir/postgres" -p "$postgres_port" -c listen_addresses=$host -c unix_socket_directories=
}

start_spark() {
  local worker
  PYSPARK_PYTHON=$(type -P python3)
  SPARK_HOME=$(python3 -c 'import importlib.util; print(importlib.util.find_spec("pyspark").submodule_search_locations[0])')
  export PYSPARK_PYTHON PYSPARK_DRIVER_PYTHON=$PYSPARK_PYTHON SPARK_HOME SPARK_LOCAL_IP=$host SPARK_LOCAL_HOSTNAME=$host SPARK_LOCAL_DIRS=$dir/spark/tmp
  export SPARK_DAEMON_MEMORY=256m SPARK_MASTER_OPTS=-Dspark.master.rest.enabled=false
  mkdir -p "$SPARK_LOCAL_DIRS"
  write_credentials
  launch master "$spark_port $spark_ui_port" \
    "$SPARK_HOME/bin/spark-class" org.apache.spark.deploy.master.Master --host $host --port "$spark_port" --webui-port "$spark_ui_port" \
    --properties-file "$spark_properties"
  await master is_listening "$spark_ui_port"
  for worker in 1 2; do
    launch "worker-$worker" $((spark_ui_port + worker)) "$SPARK_HOME/bin/spark-class" org.apache.spark.deploy.worker.Worker \
      --host $host --webui-port $((spark_ui_port + worker)) --cores 1 --memory 1g --work-dir "$dir/spark/worker-$worker" \
      --properties-file "$spark_properties" "$master"
  done
}

has_kafka_source() {
  local entries entry
  IFS=: read -ra entries <<< "$SPARK_HOME/jars/*:${SPARK_DIST_CLASSPATH:-}"
  for entry in "${entries[@]}"; do
    [[ $(compgen -G "$entry") != *spark-sql-kafka-0-10* ]] || return 0
  done
  return 1
}

start_driver() {
  local packages=() name arguments=(--bootstrap-server "$servers" --postgres "$postgres_url" --mongodb "$(mongodb_uri)")
  for name in output window watermark trigger; do arguments+=("--$name=${job[$name]}"); done
  [ "${arguments[*]}" = "$(saved driver-arguments '')" ] || stop_service driver
  save driver-arguments "${arguments[*]}"
  if ! is_running driver && ! has_kafka_source; then
    packages=(--packages "org.apache.spark:spark-sql-kafka-0-10_2.13:$(python3 -c 'import importlib.metadata as m; print(m.version("pyspark"))')")
    echo "Spark's Kafka source is not on the class path. spark-submit downloads it from Maven Central: ${packages[*]}"
  fi
  launch driver "" "$SPARK_HOME/bin/spark-submit" --master "$master" --properties-file "$spark_properties" "${packages[@]}" --executor-memory 768m \
    --conf spark.sql.shuffle.partitions=2 --conf spark.ui.port=$((spark_ui_port + 3)) --conf spark.log.level=WARN \
    "$here/spark_streaming.py" "${arguments[@]}"
  # The job logs this after each of its queries has finished a batch or found nothing to read.
  await driver has_logged driver '^Streaming sensor-'
  for name in "${!job[@]}"; do save "$name" "${job[$name]}"; done
}

parse_start_options() {
  local name
  while [ $# -gt 0 ]; do
    [[ $1 != --*=* ]] || set -- "${1%%=*}" "${1#*=}" "${@:2}"
    [[ $1 =~ ^--(output|hdfs|window|watermark|trigger)$ ]] || fail "unknown option $1 (see --help)"
    name=${1#--}
    if [ $# = 1 ] || [[ $2 == --* ]] || [[ -z $2 && $name != watermark ]]; then fail "$1 needs a value"; fi
    [[ $name != hdfs || $2 == hdfs://* ]] || fail "--hdfs takes an address such as hdfs://namenode:8020/sensors, not $2"
    job[${name/hdfs/output}]=$2
    shift 2
  done
  case ${job[output]} in
    hdfs://?*/?*) job[output]=${job[output]%/} ;;
    *://*) fail "the output must be a directory or an address with a path, such as hdfs://namenode:8020/sensors, not ${job[output]}" ;;
    *) job[output]=$(readlink -m -- "${job[output]}") ;;
  esac
}

save_port() { # save_port NAME PORT SERVICE
  local variable=PIPELINE_$1_PORT old
  old=$(saved "$variable" "$2")
  if [ "$old" != "$2" ] && is_running "$3"; then fail "$variable is $2, but the pipeline is running with $old. Unset it, or first run: $0 stop"; fi
  save "$variable" "$2"
}

start() {
  local worker
  parse_start_options "$@"
  save_port BROKER "$broker_port" brokers
  save_port CONSOLE "$console_port" brokers
  save_port SIMULATOR "$simulator_port" simulator
  save_port POSTGRES "$postgres_port" postgres
  save_port MONGODB "$mongodb_port" mongodb
  save_port SPARK "$spark_port" master
  save_port SPARK_UI "$spark_ui_port" master
  has barnabas || fail "barnabas is neither in $here/../../bin nor on the PATH"
  install
  # A checkout builds Barnabas on first use.
  BARNABAS_BUILD_ONLY=1 barnabas --version > /dev/null 9>&-
  export LOG_DIR=$dir/logs
  cd "$dir"

  start_spark
  start_postgres
  mkdir -p "$dir/mongodb"
  ! has mongod || launch mongodb "$mongodb_port" \
    mongod --dbpath "$dir/mongodb" --bind_ip $host --port "$mongodb_port" --nounixsocket --wiredTigerCacheSizeGB 0.25
  launch simulator "$simulator_port" barnabas fms simulator --listen "http://$host:$simulator_port"
  start_brokers
  create_topics
  await simulator is_listening "$simulator_port"
  await postgres pg_isready -q -d "$postgres_url"
  ! has mongod || await mongodb is_listening "$mongodb_port"
  for worker in 1 2; do await "worker-$worker" is_listening $((spark_ui_port + worker)); done
  start_driver
  cat <<SUMMARY
The pipeline is running.
  Brokers           $servers
  Barnabas console  http://$host:$console_port
  Spark master UI   http://$host:$spark_ui_port
  Parquet           ${job[output]}
  Logs              $dir/logs
SUMMARY
}

start_producers() {
  local name
  is_running simulator || fail "the pipeline is not running. First run: $0 start"
  for name in "${producers[@]}"; do
    FMS_API=http://$host:$simulator_port launch "$name" "" python3 "$here/$name.py" --bootstrap-server "$servers" --backfill 10
  done
  await fms_producer has_logged fms_producer '^{'
  await producer is_running producer
}

status() {
  local name code=0
  report() { # report NAME CONDITION...
    if "${@:2}"; then printf '%-12s running\n' "$1"; else printf '%-12s stopped\n' "$1"; code=1; fi
  }
  for name in "${services[@]}"; do
    case $name in
      broker-*) report "$name" is_broker_running "${name#*-}" ;;
      brokers) report console is_running brokers ;;
      *producer) ! is_running "$name" || report "$name" true ;;
      mongodb) ! has mongod || report mongodb is_running mongodb ;;
      *) report "$name" is_running "$name" ;;
    esac
  done
  return $code
}

print_env() {
  # shellcheck disable=SC2016 # The caller's shell expands PATH.
  printf 'export PATH=%q:"$PATH"\n' "$tools"
  printf 'export %s=%q\n' PIPELINE_DIR "$dir" BOOTSTRAP_SERVERS "$servers" FMS_API "http://$host:$simulator_port" SPARK_MASTER "$master" \
    PARQUET_OUTPUT "${job[output]}" POSTGRES_URL "$postgres_url" MONGODB_URI "$(mongodb_uri)" \
    POSTGRES_JDBC_URL "jdbc:postgresql://$host:$postgres_port/postgres" PGPASSFILE "$PGPASSFILE" SPARK_PROPERTIES "$spark_properties"
}

lock() {
  mkdir -p "$dir"/{run,logs,settings}
  exec 9> "$dir/run/lock"
  flock -n 9 || fail "another pipeline.sh is starting or stopping the pipeline in $dir"
}

[ "$(uname)" = Linux ] || fail "this script needs Linux. REFERENCE.md shows how to submit the job yourself."
find_tools
case ${1:-}:$# in
  start:*) lock; start "${@:2}" ;;
  producers:2)
    case $2 in
      start) lock; start_producers ;;
      stop) lock; for service in "${producers[@]}"; do stop_service "$service"; done ;;
      *) usage >&2; exit 2 ;;
    esac ;;
  install:1) lock; install ;;
  status:1) status ;;
  env:1) print_env ;;
  stop:1) lock; for service in "${services[@]}"; do stop_service "$service"; done ;;
  -h:1 | --help:1) usage ;;
  *) usage >&2; exit 2 ;;
esac
