using System.Runtime.CompilerServices;
using Barnabas.Connect.Plugins;
using Barnabas.Server;
using Barnabas.Server.Processes;

namespace Barnabas.WorkerHost;

/// <summary>
/// A Native AOT binary cannot load connector plugin assemblies, so a worker with plugins re-executes itself on the .NET runtime, in the same process.
/// </summary>
internal static class ManagedRuntime
{
    private const string Framework = "Microsoft.AspNetCore.App";

    // Install locations used by Microsoft's and Linux distributions' packages.
    private static readonly string[] DefaultInstallDirectories = ["/usr/share/dotnet", "/usr/lib/dotnet", "/usr/local/share/dotnet"];

    /// <summary>Re-executes on the .NET runtime if needed. Returns only if there are no plugins or this process can already load them.</summary>
    /// <param name="pluginPath">The folders of <c>plugin.path</c>.</param>
    /// <exception cref="HostException">The runtime is missing.</exception>
    public static void ExecIfNeeded(IEnumerable<string> pluginPath)
    {
        if (RuntimeFeature.IsDynamicCodeSupported || pluginPath.FirstOrDefault(PluginCatalog.HasPlugins) is not { } folder)
            return;
        var runtime = Folders().FirstOrDefault(HasFramework)
            ?? throw new HostException(
                $"The connectors in {folder} require the .NET runtime: "
                    + $"install aspnetcore-runtime-{Environment.Version.Major}.0, or set DOTNET_ROOT to its directory"
            );
        var program = Path.Combine(AppContext.BaseDirectory, "barnabas.dll");
        var dotnet = Path.Combine(runtime, "dotnet");
        throw new HostException($"Failed to start {dotnet}: {NativeProcess.Exec(dotnet, [dotnet, program, .. Environment.GetCommandLineArgs().Skip(1)])}");
    }

    private static IEnumerable<string> Folders()
    {
        if (Environment.GetEnvironmentVariable("DOTNET_ROOT") is { Length: > 0 } named)
            yield return named;
        foreach (var dotnet in SearchPath.Find("dotnet"))
            yield return Path.GetDirectoryName(dotnet)!;
        foreach (var folder in DefaultInstallDirectories)
            yield return folder;
    }

    private static bool HasFramework(string runtime) =>
        Directory.Exists(Path.Combine(runtime, "shared", Framework))
        && Directory.EnumerateDirectories(Path.Combine(runtime, "shared", Framework), $"{Environment.Version.Major}.*").Any();
}
