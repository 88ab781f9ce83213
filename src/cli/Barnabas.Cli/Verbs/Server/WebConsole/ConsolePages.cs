using System.Diagnostics;
using Barnabas.Cli.Framework;

namespace Barnabas.Cli.Verbs.Server.WebConsole;

/// <summary>Locates the web console's static files, which ship in packages and are built on demand in a source checkout.</summary>
internal static class ConsolePages
{
    private static string Packaged(VerbContext context) => Path.Combine(context.Home, "libexec", "console");

    /// <summary>The static file directory. In a source checkout it may not exist yet.</summary>
    public static string FolderOf(VerbContext context) =>
        Packaged(context) is var packaged && Directory.Exists(packaged) ? packaged : Path.Combine(context.Home, ".build", "console", "wwwroot");

    /// <exception cref="VerbException">The directory does not exist.</exception>
    public static string RequireFolder(VerbContext context) =>
        FolderOf(context) is var folder && Directory.Exists(folder)
            ? folder
            : throw new VerbException("The console's pages are missing: start it with bin/barnabas from an archive, a package or a checkout");

    /// <summary>In a source checkout, builds missing or outdated pages in the background at the lowest CPU priority.</summary>
    public static void BuildInBackground(VerbContext context)
    {
        var script = Path.Combine(context.Home, "tools", "checkout", "pages.sh");
        if (Directory.Exists(Packaged(context)) || !File.Exists(script) || OperatingSystem.IsWindows())
            return;
        var start = new ProcessStartInfo("nice");
        foreach (var argument in (string[])["-n", "19", "sh", "-c", "home=$1; . \"$2\" < /dev/null > /dev/null 2>&1", "sh", context.Home, script])
            start.ArgumentList.Add(argument);
        using var process = Process.Start(start);
    }
}
