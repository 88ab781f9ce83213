# shellcheck shell=sh
# Sourced before builds. Compilers allocate gigabytes in short runs, so they do best with rare collections and no profile-guided optimization.
export DOTNET_TieredPGO=0 DOTNET_gcConcurrent=0 DOTNET_GCDynamicAdaptationMode=0 DOTNET_GCgen0size=0x8000000
