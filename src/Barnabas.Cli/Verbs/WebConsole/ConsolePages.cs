using System.Diagnostics;
using Barnabas.Cli.Framework;

namespace Barnabas.Cli.Verbs.WebConsole;

/// <summary>Where the console's pages are: packages have them, a checkout builds them.</summary>
internal static class ConsolePages
{
    private static string Packaged(VerbContext context) => Path.Combine(context.Home, "libexec", "console");

    /// <summary>The folder; in a checkout it may come to be later.</summary>
    public static string FolderOf(VerbContext context) =>
        Packaged(context) is var packaged && Directory.Exists(packaged) ? packaged : Path.Combine(context.Home, ".build", "console", "wwwroot");

    /// <summary>Has a checkout build them where they are missing or older than their sources, behind all else that this machine does.</summary>
    public static void BuildInBackground(VerbContext context)
    {
        var script = Path.Combine(context.Home, "bin", ".build-pages.sh");
        if (Directory.Exists(Packaged(context)) || !File.Exists(script) || OperatingSystem.IsWindows()) return;
        var start = new ProcessStartInfo("nice");
        foreach (var argument in (string[])["-n", "19", "sh", "-c", "home=$1; . \"$2\" < /dev/null > /dev/null 2>&1", "sh", context.Home, script])
            start.ArgumentList.Add(argument);
        using var process = Process.Start(start);
    }
}
