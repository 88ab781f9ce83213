# Run by barnabas.bat in a checkout: publishes the executable, and the console's pages for the commands that serve them, if their sources have changed.
param([string] $Verb = '')
$ErrorActionPreference = 'Stop'
$root = [IO.Path]::GetFullPath("$PSScriptRoot/../..")
$cli = "$root/.build/cli"
$pages = "$root/.build/console"

function Test-Newer([IO.DirectoryInfo] $Directory, [datetime] $Time) {
    foreach ($entry in $Directory.GetFileSystemInfos()) {
        if ($entry.Name -match '^(bin$|obj$|\.)') { continue }
        if ($entry -is [IO.DirectoryInfo]) {
            if (Test-Newer $entry $Time) { return $true }
        } elseif ($entry.LastWriteTimeUtc -gt $Time) { return $true }
    }
    return $false
}

function Test-Outdated([string] $Stamp, [string[]] $Sources) {
    # A missing file has the earliest possible time.
    $built = [IO.File]::GetLastWriteTimeUtc($Stamp)
    foreach ($file in [IO.Directory]::GetFiles($root, 'Directory.*.props') + "$root/global.json") {
        if ([IO.File]::GetLastWriteTimeUtc($file) -gt $built) { return $true }
    }
    return [bool] ($Sources | Where-Object { Test-Newer "$root/$_" $built })
}

function Publish-Project([string] $Project, [string] $Build, [string] $Name, [string[]] $Options = @()) {
    if (-not (Get-Command dotnet -ErrorAction Ignore)) { throw 'the .NET 11 SDK is needed to build it (dotnet is not on the PATH)' }
    Write-Output "Building $Project. This happens on first use and after changes."
    # This file becomes the stamp, so that a change during the build causes another build.
    $null = [IO.Directory]::CreateDirectory($Build)
    [IO.File]::WriteAllText("$Build/begin", $Name)
    dotnet publish "$root/$Project" -c Release '-p:RunAnalyzers=false' -v q -nologo --artifacts-path "$Build/obj" -o "$Build/$Name" @Options
    if ($LASTEXITCODE -ne 0) { throw 'the build failed' }
}

$lock = [Threading.Mutex]::new($false, 'barnabas-build')
try { $null = $lock.WaitOne() } catch [Threading.AbandonedMutexException] { Write-Output 'The previous build was interrupted.' }
try {
    if (Test-Outdated "$cli/windows.stamp" @('src', 'samples/fms')) {
        # Each build has its own directory, because Windows cannot replace the files of a running node.
        $options = '--use-current-runtime', '--self-contained', 'false', '-p:PublishReadyToRun=true', '-p:DebugType=none', '-p:LauncherBuild=true'
        Publish-Project 'src/cli/Barnabas.Cli' $cli "windows-$([datetime]::UtcNow.Ticks)" $options
        Move-Item -LiteralPath "$cli/begin" -Destination "$cli/windows.stamp" -Force
        if (-not (Get-Process barnabas -ErrorAction Ignore)) {
            Get-ChildItem -LiteralPath $cli -Directory -Filter 'windows-*' | Sort-Object Name | Select-Object -SkipLast 1 | Remove-Item -Recurse -Force
        }
    }
    $sources = 'src/console/Barnabas.WebConsole.Pages', 'src/console/Barnabas.WebConsole/Contracts'
    if ($Verb.Trim() -in @('start', 'demo', 'console') -and (Test-Outdated "$pages/stamp" $sources)) {
        Publish-Project $sources[0] $pages 'next'
        if (Test-Path -LiteralPath "$pages/wwwroot") { Remove-Item -LiteralPath "$pages/wwwroot" -Recurse -Force }
        [IO.Directory]::Move("$pages/next/wwwroot", "$pages/wwwroot")
        Move-Item -LiteralPath "$pages/begin" -Destination "$pages/stamp" -Force
    }
} catch {
    Write-Output "barnabas: $_"
    exit 1
} finally {
    $lock.ReleaseMutex()
}
