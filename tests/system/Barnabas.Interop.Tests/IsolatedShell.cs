namespace Barnabas.Interop.Tests;

/// <summary>
/// Runs scripts in separate mount, PID and (by default) network namespaces, with this checkout hidden. Installed files and leftover processes are discarded on
/// exit.
/// </summary>
internal static class IsolatedShell
{
    private static readonly TimeSpan ScriptTimeout = TimeSpan.FromMinutes(8);

    /// <summary>Returns the directory of packages built by tools/package.sh, or skips the calling test if it is not set.</summary>
    public static string Packages()
    {
        var folder = Environment.GetEnvironmentVariable("BARNABAS_PACKAGES");
        Assert.SkipWhen(string.IsNullOrEmpty(folder), "BARNABAS_PACKAGES is not set: no packages to test (build them with tools/package.sh)");
        Assert.SkipUnless(Environment.UserName == "root", "creating a mount namespace requires root");
        return folder!;
    }

    /// <summary>Runs a Bash script in an empty directory, with the packages in <c>$packages</c> and a copy of <c>deploy</c> in <c>/mnt/deploy</c>.</summary>
    /// <returns>The script's standard output.</returns>
    public static async Task<string> RunAsync(string script, bool withDotnet = false, bool withNetwork = false)
    {
        var hidden = withDotnet ? Distribution.Checkout : $"{Distribution.Checkout} $(dirname \"$(readlink -f \"$(command -v dotnet)\")\")";
        var prelude = $$"""
            set -e
            packages={{Packages()}}
            hidden="{{hidden}}"
            mount -t tmpfs none /mnt
            cp -r {{Distribution.Checkout}}/deploy /mnt/deploy
            for folder in etc usr opt var/lib var/log; do
              mkdir -p /mnt/$folder/{new,work}
              mount -t overlay overlay -o lowerdir=/$folder,upperdir=/mnt/$folder/new,workdir=/mnt/$folder/work /$folder
            done
            for folder in $hidden; do mount -t tmpfs none "$folder"; done
            ip link set lo up 2>/dev/null || true
            unset BARNABAS_HOME LOG_DIR DOTNET_ROOT
            # A running compiler server cannot see files in this namespace.
            export UseSharedCompilation=false MSBUILDDISABLENODEREUSE=1 DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1
            # Tests that use an empty NuGet cache still find the third-party packages that the build has downloaded.
            export RunAnalyzers=false NUGET_FALLBACK_PACKAGES=${NUGET_PACKAGES:-$HOME/.nuget/packages}
            mkdir /mnt/here; cd /mnt/here
            # Waits for a pattern to appear in a file.
            await() { for _ in $(seq 600); do ! grep -qs "$2" "$1" || return 0; sleep 0.1; done; echo "no '$2' in $1:"; cat "$1"; exit 1; }

            """;
        string[] arguments =
        [
            "--mount",
            "--pid",
            "--fork",
            "--kill-child",
            "--mount-proc",
            .. withNetwork ? (string[])[] : ["--net"],
            "bash",
            "-c",
            prelude + script,
        ];
        var result = await Command.RunAsync("unshare", arguments, timeout: ScriptTimeout);
        Assert.True(result.ExitCode == 0, $"the script exited with code {result.ExitCode}:\n{result.Output}\n{result.Error}");
        return result.Output;
    }
}
