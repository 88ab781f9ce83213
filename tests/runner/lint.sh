#!/usr/bin/env bash
# Runs one linter. tests/setup.sh and .config/dotnet-tools.json pin their versions. Exits with code 127 if the linter is not installed.
# usage: tests/runner/lint.sh csharpier|ruff|mypy|shellcheck
cd "$(dirname "$0")/../.." || exit 1
linters=${BARNABAS_DATA_TOOLS:-}/python/bin
case $1 in
  csharpier) dotnet tool restore && dotnet csharpier check . ;;
  ruff) "$linters/ruff" check --config .config/ruff.toml --no-cache --quiet . ;;
  mypy) "$linters/mypy" --config-file .config/mypy.ini --cache-dir "${XDG_CACHE_HOME:-$HOME/.cache}/barnabas-tests/mypy" --no-error-summary ;;
  # Scripts that predate the check are not listed.
  shellcheck) "$linters/shellcheck" -x samples/*/*.sh test.sh tests/{peers.sh,formats/*.sh,runner/*.sh,release/*.sh,vm/checks.sh} \
    tools/{audit,fetch-peers,compiler-settings,manifests,release,version}.sh tools/{readme,release}/*.sh \
    tools/checkout/{lock,precompile}.sh deploy/debian/{build.sh,preinst} deploy/container/{image,layout}.sh deploy/container/scripts/* \
    deploy/ansible/host/* deploy/ansible/install_*.sh ;;
  *) exit 2 ;;
esac
